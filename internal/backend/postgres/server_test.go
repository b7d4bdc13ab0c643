package postgres

import (
	"bufio"
	"cmp"
	"context"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// startServer starts a temporary cluster that sorts by ICU. GYRUM_POSTGRES can name the directory of another version's programs.
func startServer(t *testing.T) Server {
	found, _ := filepath.Glob(cmp.Or(os.Getenv("GYRUM_POSTGRES"), filepath.Dir(Programs)) + "/initdb")
	if testing.Short() {
		t.Skip("slow")
	} else if len(found) == 0 {
		t.Skip("needs postgres")
	}
	dir, err := os.MkdirTemp("", "pg") // the server's user cannot enter t.TempDir
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	var user *syscall.Credential
	if os.Geteuid() == 0 {
		user = &syscall.Credential{Uid: 65534, Gid: 65534}
		if err := os.Chown(dir, 65534, 65534); err != nil {
			t.Fatal(err)
		}
	}
	command := func(name string, args ...string) *exec.Cmd {
		c := exec.Command(filepath.Join(filepath.Dir(found[len(found)-1]), name), append(args, "-D", dir)...)
		c.Dir, c.Env, c.SysProcAttr = dir, []string{"LC_ALL=C"}, &syscall.SysProcAttr{Credential: user}
		return c
	}
	if out, err := command("initdb", "-N", "-U", Superuser, "-A", "trust", "-E", "UTF8", "--locale-provider=icu", "--icu-locale=en").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	server := command("postgres", "-F", "-h", "", "-k", dir)
	log, err := server.StderrPipe()
	if err := cmp.Or(err, server.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = server.Process.Signal(syscall.SIGINT), server.Wait() })
	for lines := bufio.NewScanner(log); lines.Scan() && !strings.Contains(lines.Text(), "ready to accept connections"); {
		t.Log(lines.Text())
	}
	go io.Copy(io.Discard, log)
	return func(ctx context.Context, socket string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", filepath.Join(dir, filepath.Base(socket)))
	}
}

// slowConn is a client that pauses before each request.
type slowConn struct{ net.Conn }

func (c slowConn) Write(p []byte) (int, error) {
	time.Sleep(20 * time.Millisecond)
	return c.Conn.Write(p)
}

func TestWithARealServer(t *testing.T) {
	s, version := startServer(t), 0
	change := func(database string, use func(*Conn) error) {
		t.Helper()
		if err := s.Change(t.Context(), 5432, database, use); err != nil {
			t.Fatal(err)
		}
	}
	sql := func(script string) {
		t.Helper()
		change(Superuser, func(c *Conn) error { version = c.version; return c.exec(strings.Split(script, ";")...) })
	}
	read := func(q Query) Answer {
		t.Helper()
		q.Port = 5432
		a, err := s.Read(t.Context(), q)
		if err != nil {
			t.Fatal(err)
		}
		return a
	}
	none := Attributes{Expires: "never", CreateRole: true, Inherit: true, MemberOf: []string{}}

	want := Settings{Owner: Superuser, AllowConnections: true, Locale: "C", ConnectionLimit: -1}
	sql("CREATE DATABASE icu")
	change(Superuser, func(c *Conn) error { return c.PutDatabase("libc", want) })
	for _, name := range []string{"icu", "libc"} {
		var sortsAsC bool
		change(name, func(c *Conn) error { return c.query(&sortsAsC, "SELECT to_json('B' < 'a')") })
		if locale := read(Query{Database: name, Settings: want}).Database.Locale; sortsAsC != (name == "libc") || sortsAsC != (locale == "C") {
			t.Errorf("%s has the locale %s, and sorts as C: %t", name, locale, sortsAsC)
		}
	}

	sql("CREATE ROLE mgr CREATEROLE; CREATE ROLE team; CREATE ROLE ann; GRANT team TO mgr WITH ADMIN OPTION; GRANT team TO ann GRANTED BY mgr")
	mgr := read(Query{Role: "mgr"}).Role
	if text := mgr.Unmanaged(Attributes{MemberOf: []string{"team"}}); !strings.Contains(text, "ADMIN option of team") {
		t.Errorf("the ADMIN option: %q", text)
	}
	refused := s.Change(t.Context(), 5432, Superuser, func(c *Conn) error { return c.PutRole("mgr", none, "") })
	if dependents := mgr.Dependents(none.MemberOf); (refused != nil) != slices.Equal(dependents, []Membership{{"team", "ann"}}) {
		t.Errorf("the dependents are %v, and the server says %v", dependents, refused)
	}

	if version >= 16 {
		const adminOnly = " TO mgr WITH ADMIN TRUE, INHERIT FALSE, SET FALSE;"
		sql("REVOKE team FROM ann GRANTED BY mgr; GRANT team TO mgr GRANTED BY mgr; CREATE ROLE boss SUPERUSER; CREATE ROLE ops IN ROLE pg_read_server_files;" +
			"GRANT pg_execute_server_program" + adminOnly + "GRANT boss" + adminOnly + "GRANT ops" + adminOnly +
			"ALTER ROLE postgres SET scram_iterations = 5000; SET ROLE mgr; CREATE ROLE own")
		if got := strings.Join(read(Query{Role: "mgr"}).Role.MemberOf, " "); got != "boss ops pg_execute_server_program team" {
			t.Errorf("member of %s", got)
		}
		change(Superuser, func(c *Conn) error { return c.PutRole("mgr", none, "pencil") })
		mgr = read(Query{Role: "mgr"}).Role
		if len(mgr.MemberOf) > 0 || !strings.Contains(mgr.Unmanaged(none), "option of own,") || !strings.HasPrefix(mgr.Verifier, scramPrefix+"5000:") || !mgr.HasPassword("pencil") {
			t.Errorf("after the change: %+v", mgr)
		}
	}

	for _, setting := range laterSettings {
		if version >= setting.since {
			sql("ALTER DATABASE libc SET " + setting.name + " = 1; ALTER DATABASE postgres SET " + setting.name + " = 1")
		}
	}
	change("libc", func(c *Conn) error { return c.exec("DO 'BEGIN PERFORM pg_sleep(0.01); END'") })
	for range 5 {
		read(Query{Database: "libc", Enter: true, Extensions: []string{"plpgsql", "citext"}})
	}
	// The pauses let idle_session_timeout end the first session, which does not know the server's version yet.
	slow := Server(func(ctx context.Context, socket string) (net.Conn, error) {
		conn, err := s(ctx, socket)
		return slowConn{conn}, err
	})
	a, err := slow.Read(t.Context(), Query{Port: 5432, Scope: &Scope{Role: "ann", Database: "libc", Schema: "public", Objects: "schema"}})
	if err != nil || a.Privileges == nil || !a.Privileges.SchemaExists {
		t.Errorf("the privileges are %+v: %v", a.Privileges, err)
	}
	if all, err := slow.List(t.Context(), 5432); err != nil || len(all.Databases) != 3 {
		t.Errorf("the databases are %+v: %v", all.Databases, err)
	}
	if _, _, err := slow.Grants(t.Context(), 5432, "libc"); err != nil {
		t.Errorf("listing the grants: %v", err)
	}
	var timeout string
	change("libc", func(c *Conn) error {
		return c.query(&timeout, "SELECT to_json(current_setting('idle_session_timeout'))")
	})
	if timeout != "0" {
		t.Errorf("idle_session_timeout is %s", timeout)
	}
}
