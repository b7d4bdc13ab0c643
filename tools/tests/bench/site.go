package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"time"

	"gyrum.ai/tools/tests/realhost"
)

// site is a team's machines with one version of gyrum. Both have the catalog in /c.
type site struct {
	generator
	// desk is the operator's machine, which also runs the hub. host is h0.
	desk, host *realhost.Host
	isRelease  bool
	// stages is the number of stages that have been set up.
	stages int
	// isChanged is set if a row may have left something else than the state that its stage has saved.
	isChanged bool
}

func (s *site) String() string {
	if s.isRelease {
		return fmt.Sprintf("size %d of the release", s.size)
	}
	return fmt.Sprintf("size %d", s.size)
}

// bootSite starts the machines, which get a folder of programs.
func bootSite(s *session, g generator, programs string) *site {
	recipe := realhost.WithArchive()
	recipe.Installed = []string{"openssh-server", "git"}
	network, catalog := realhost.NewNetwork(s), plainFolder(s)
	packaging, err := filepath.Abs("packaging")
	s.check(err)

	boot := func(name string, plain ...string) *realhost.Host {
		binds := []realhost.Bind{
			{Outside: programs, Inside: "/opt/gyrum"},
			{Outside: packaging, Inside: "/mnt"},
			{Outside: catalog, Inside: "/c", Writable: true},
		}
		for _, dir := range plain {
			binds = append(binds, realhost.Bind{Outside: plainFolder(s), Inside: dir, Writable: true})
		}
		return realhost.Boot(s, realhost.Options{
			Durable: true, Recipe: &recipe, Hostname: name, Network: network, Binds: binds,
		})
	}
	made := &site{generator: g, desk: boot("desk"), host: boot("h0", "/etc/many", "/var/lib/gyrum")}

	for _, h := range []*realhost.Host{made.desk, made.host} {
		h.Shell(fmt.Sprintf("printf '%s desk\\n%s h0\\n' >>/etc/hosts", made.desk.Address(), made.host.Address()))
	}
	made.desk.Shell("gyrum init -q /c --host h0; rm /c/host-roles/hello.yaml; sed -i /^roles:/d /c/catalog.yaml")
	s.check(errors.Join(g.catalog().write(catalog), g.host().write(made.host.Root())))
	return made
}

func (t tree) write(dir string) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()

	for path, content := range t {
		err := errors.Join(root.MkdirAll(filepath.Dir(path), 0o755), root.WriteFile(path, []byte(content), 0o644))
		if err != nil {
			return err
		}
	}
	return nil
}

// script returns shell commands with the functions and variables that the rows use.
func (s *site) script(commands string) string {
	variables := fmt.Sprintf("SIZE=%d FILES=%d ROLE=%s", s.size, teamFiles*s.size, s.name(0))
	return "cd /c; " + variables + functions + commands
}

// do runs steps, which are not measured.
func (s *site) do(steps ...step) error {
	for _, st := range steps {
		if err := s.shell(s.host, st.host); err != nil {
			return err
		}
		if err := s.shell(s.desk, st.desk); err != nil {
			return err
		}
	}
	return nil
}

func (s *site) shell(h *realhost.Host, commands string) error {
	if commands == "" {
		return nil
	}
	if r := h.Run("sh", "-ec", "exec 2>&1\n"+s.script(commands)); r.Code != 0 {
		return fmt.Errorf("on %s: %s: exit status %d\n%s", h.Name(), commands, r.Code, r.Stdout+r.Stderr)
	}
	return nil
}

// enter brings the site to the saved state of a stage. It first sets up the stages up to that one.
func (s *site) enter(stage int) error {
	if s.isChanged {
		if err := s.do(stages[s.stages-1].restore...); err != nil {
			return err
		}
		s.isChanged = false
	}

	for ; s.stages <= stage; s.stages++ {
		if err := s.do(stages[s.stages].setUp...); err != nil {
			return err
		}
	}
	return nil
}

var (
	errTooSlow = errors.New("over the limit")
	errMissing = errors.New("no such command")
	lacksIt    = regexp.MustCompile("has no (command|flag) ")
)

// run measures a command once. The site must have entered its stage.
func (s *site) run(st stage, c command, limit time.Duration) (figure, error) {
	s.isChanged = c.host != "" || c.desk != "" || c.verify != ""
	if err := s.do(step{c.host, c.desk}); err != nil {
		return figure{}, err
	}

	machine := s.desk
	if st.isOnHost || c.isOnHost {
		machine = s.host
	}
	line := []string{"timeout", "--signal=KILL", fmt.Sprint(limit.Seconds()), "sh", "-ec", s.script(c.run)}
	j := jobs{Rounds: 1, Jobs: []job{{Name: "the command", Command: line, Exit: c.exit}}}

	if st.isOnHost || st.isRemote {
		s.awaitQuiet()
	}
	m := startMeter(s, st.isRemote)
	begun := time.Now()
	figures, err := measureIn(machine, j)
	isTooSlow := time.Since(begun) >= limit
	others, meterErr := m.stop()

	switch {
	case err != nil && isTooSlow:
		return figure{}, errTooSlow
	case err != nil && s.isRelease && lacksIt.MatchString(err.Error()):
		return figure{}, errMissing
	case err != nil || meterErr != nil:
		return figure{}, errors.Join(err, meterErr)
	}

	f := figures[0]
	f.Computing += others.Computing
	f.Peak = max(f.Peak, others.Peak)
	f.Sent = others.Sent
	return f, s.do(step{host: c.verify})
}
