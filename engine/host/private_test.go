package host_test

import (
	"context"
	"errors"
	"net/url"
	"strings"
	"testing"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/account"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/secret"
	"gyrum.ai/internal/util/canonical"
)

// marker is in every private place of these tests, and in no reply.
const marker = "Marker7"

// noMarker fails if a reply has the marker, its plain digest or its size.
func noMarker(t *testing.T, what, reply string) {
	t.Helper()
	for _, hidden := range []string{marker, strings.TrimPrefix(canonical.Digest([]byte(marker)), "sha256:"), `"size":7`} {
		if strings.Contains(reply, hidden) {
			t.Errorf("%s: the reply has %s: %s", what, hidden, reply)
		}
	}
}

// What somebody on the host may not read is in no reply, whatever makes it private and whatever resource asks.
func TestPrivateValuesAreInNoReply(t *testing.T) {
	for _, c := range []struct {
		name, declared string
		folder, file   uint32
		once           bool
	}{
		{name: "by its mode", declared: "0644", folder: 0o755, file: 0o640},
		{name: "by its folder", declared: "0644", folder: 0o750, file: 0o644},
		{name: "by the declared mode", declared: "0600", folder: 0o755, file: 0o644},
		{name: "because it was a secret", declared: "0644", folder: 0o755, file: 0o644, once: true},
	} {
		for _, record := range []string{
			`"type":"file","content":"x"`, `"type":"env","vars":{"A":"1"}`, `"type":"line","line":"x"`, `"type":"file","state":"absent"`, `"type":"x_own"`,
		} {
			s := newStage(t)
			s.fs.AddDir("/d", c.folder, 0, 0)
			s.fs.AddFile("/d/f", marker, c.file)
			s.fs.AddFile("/d/env", "A="+marker+"\n"+marker+"b64==\n", c.file)
			if c.once {
				s.fs.AddFile("/var/lib/gyrum/secret-places.json", `{"/d/env":["vars.A"],"/d/f":["content"]}`, 0o600)
			}
			s.begin(declare(`{"id":"r:/d/f","path":"/d/f","mode":"`+c.declared+`",`+record+`}`),
				declare(`{"id":"env:/d/env","path":"/d/env","type":"env","mode":"`+c.declared+`","vars":{"A":"1"}}`))
			for capability, request := range map[string]string{
				"file_stat": `{"path":"/d/f"}`, "file_digest": `{"path":"/d/f"}`, "path_exists": `{"path":"/d/f"}`, "content_matches": `{"id":"r:/d/f"}`,
			} {
				noMarker(t, c.name+", "+record+" "+capability, s.ask(capability, request))
			}
			env := s.ask("env_file", `{"id":"env:/d/env"}`)
			s.holds(env, `"vars":{"A":"differs"}`, `"unnamed":1`)
			noMarker(t, c.name+", env_file", env)
		}
	}
}

// A plugin that compares digests itself works for private files too: it gets the plain digest of what is declared.
func TestTheDigestOfADeclaredContent(t *testing.T) {
	s := newStage(t, declare(`{"type":"x_note","id":"x_note:/n","path":"/n","mode":"0600","content":"x"}`))
	s.fs.AddFile("/n", "x", 0o600)
	s.holds(s.ask("file_digest", `{"path":"/n"}`), strings.TrimPrefix(canonical.Digest([]byte("x")), "sha256:"), `"size":1`)
}

// The names in a folder and the target of a link are private too.
func TestPrivateNamesAndTargets(t *testing.T) {
	s := newStage(t, declare(`{"type":"symlink","id":"symlink:/d/l","path":"/d/l","target":"x"}`),
		declare(`{"type":"file","id":"file:/d/known","path":"/d/known","state":"absent"}`))
	s.fs.AddDir("/d", 0o700, 0, 0)
	s.fs.AddLink("/d/l", marker, 0)
	s.fs.AddFile("/d/known", "", 0o644)
	s.fs.AddFile("/d/"+marker, "", 0o644)
	s.want(s.ask("directory_entries", `{"path":"/d"}`), `{"more":true,"names":["known","l"]}`)
	noMarker(t, "file_stat", s.ask("file_stat", `{"path":"/d/l"}`))
	s.want(s.ask("content_matches", `{"id":"symlink:/d/l"}`), `{"match":"differs"}`)
	s.fs.AddLink("/d/l", "x", 0)
	s.want(s.ask("content_matches", `{"id":"symlink:/d/l"}`), `{"match":"match"}`)
}

// An approval covers the old content of a private file by its keyed digest. The key is there after the first apply.
func TestPrivateContentsHaveAKeyedDigest(t *testing.T) {
	file := declare(`{"type":"file","id":"file:/f","path":"/f","mode":"0600","content":"x"}`)
	s := newStage(t, file)
	s.fs.AddFile("/f", marker, 0o600)
	s.want(s.ask("content_matches", `{"id":"file:/f"}`), `{"match":"differs"}`)
	var seen []host.Effect
	s.w = host.NewWriter(s.r, host.WriteConfig{FS: s.fs}, func(_ string, effects ...host.Effect) error {
		seen = append(seen, effects...)
		return nil
	})
	s.want(s.do("file_replace", replace("file:/f", "/f", "0600", "root", "root")), `{}`)
	if len(seen) != 2 || !strings.HasPrefix(seen[0].Before, "hmac-sha256:") || !strings.HasPrefix(seen[0].After, "hmac-sha256:") {
		t.Errorf("recorded %+v", seen)
	}
	s.want(s.ask("content_matches", `{"id":"file:/f"}`), `{"match":"match"}`) // as at the beginning of the same run
	s.begin(file)
	s.want(s.ask("content_matches", `{"id":"file:/f"}`), `{"digest":"`+seen[0].After+`","match":"match"}`)
}

// A place that has a secret now is known as such after the manifest has changed.
func TestSecretPlacesAreRemembered(t *testing.T) {
	s := newStage(t, declare(`{"type":"env","id":"env:/e","path":"/e","mode":"0644","vars":{"T":{"secret_ref":"exec:t"}}}`))
	s.secrets["exec:t"] = marker
	s.want(s.do("env_replace", replace("env:/e", "/e", "0644", "root", "root")), `{}`)
	s.begin(declare(`{"type":"env","id":"env:/e","path":"/e","mode":"0644","vars":{"T":"literal"}}`))
	reply := s.ask("env_file", `{"id":"env:/e"}`)
	s.holds(reply, `"vars":{"T":"differs"}`)
	noMarker(t, "env_file", reply)

	// The new manifest names the same file in another way.
	s.fs.AddLink("/link", "/", 0)
	now := declare(`{"type":"env","id":"env:/link/e","path":"/link/e","mode":"0644","vars":{"T":"literal"}}`)
	s.begin(now)
	reply = s.ask("env_file", `{"id":"env:/link/e"}`)
	s.holds(reply, `"vars":{"T":"differs"}`)
	noMarker(t, "env_file", reply)
	if c, _, err := s.r.Compare(t.Context(), &now, 1000); err != nil || strings.Contains(string(c.Have), marker) {
		t.Errorf("a comparison shows %q, %v", c.Have, err)
	}
}

// A file counts as secret until it has plain text from the catalog.
func TestPlainTextEndsTheMarkOfASecret(t *testing.T) {
	plain := func(text string) drift.Resource {
		res := declare(`{"type":"file","id":"file:/f","path":"/f","mode":"0644"}`)
		res.Content = &drift.Content{SHA256: strings.TrimPrefix(canonical.Digest([]byte(text)), "sha256:"), Size: int64(len(text)), Open: func() ([]byte, error) { return []byte(text), nil }}
		return res
	}
	s := newStage(t, declare(`{"type":"file","id":"file:/f","path":"/f","mode":"0644","content":{"secret_ref":"exec:t"}}`))
	s.secrets["exec:t"] = marker
	apply := func() {
		t.Helper()
		s.want(s.do("file_replace", replace("file:/f", "/f", "0644", "root", "root")), `{}`)
		if err := s.w.Remember(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	compare := func(res drift.Resource) (host.Comparison, error) {
		s.begin(res)
		c, _, err := s.r.Compare(t.Context(), &res, 1000)
		return c, err
	}
	apply()
	for range 2 {
		if c, err := compare(plain("one\n")); !errors.Is(err, host.ErrOnceSecret) {
			t.Fatalf("the old secret is compared: %q, %v", c.Have, err)
		}
		if err := s.w.Remember(t.Context()); err != nil { // as at the start of an apply
			t.Fatal(err)
		}
	}
	apply()
	if c, err := compare(plain("two\n")); err != nil || string(c.Have) != "one\n" {
		t.Errorf("plain text is not compared: %q, %v", c.Have, err)
	}
	if why := s.r.Unkept(t.Context(), []string{"file:/f"}); len(why) > 0 {
		t.Errorf("plain text is not kept: %v", why)
	}
}

// An error has no secret that the run knows.
func TestErrorsHaveNoSecret(t *testing.T) {
	s := newStage(t, declare(`{"type":"file","id":"file:/f","path":"/f","content":{"secret_ref":"exec:t"}}`))
	s.secrets["exec:t"] = marker
	s.ask("content_matches", `{"id":"file:/f"}`)
	s.fs.Inject = func(call, _ string) error {
		if call == "stat" {
			return &fsysError{}
		}
		return nil
	}
	reply := s.ask("file_stat", `{"path":"/f"}`)
	s.holds(reply, `"error"`, "[secret]")
	noMarker(t, "file_stat", reply)
}

type fsysError struct{}

func (*fsysError) Error() string { return "the " + fsys.KindFile + " is locked by " + marker }

// countedVault counts the secrets that are resolved.
type countedVault struct {
	vault
	resolved *int
}

func (v countedVault) Resolve(ctx context.Context, ref drift.SecretRef) (secret.Value, error) {
	*v.resolved++
	return v.vault.Resolve(ctx, ref)
}

func TestComparisonsResolveSecretsOnceForEachCheck(t *testing.T) {
	s := newStage(t)
	plain := declare(`{"type":"file","id":"file:/f","path":"/f","mode":"0644"}`)
	plain.Content = &drift.Content{Open: func() ([]byte, error) { return nil, nil }}
	line := declare(`{"type":"line","id":"line:l","path":"/l","secrets":{"t":{"secret_ref":"file:/t"}}}`)
	line.Secrets["secrets.t"] = drift.SecretRef{Provider: "file", Name: "/t"}

	resolved := 0
	config := host.ReadConfig{
		FS: s.fs, StateDir: "/var/lib/gyrum", Accounts: account.New(files.Tree{FS: s.fs}, nil),
		Packages: packageLog{}, Units: s.units, Secrets: countedVault{s.secrets, &resolved},
	}
	r := host.NewReader(config, []drift.Resource{plain, line})

	for _, value := range []string{"first value", "other value"} {
		s.secrets["file:/t"] = value
		s.fs.AddFile("/f", value+"\n"+url.PathEscape(value)+"\n", 0o644)
		r.Forget()

		resolved = 0
		for range 20 {
			c, _, err := r.Compare(t.Context(), &plain, 1000)
			if err != nil || string(c.Have) != "[secret]\n[secret]\n" {
				t.Fatalf("a comparison shows %q, %v", c.Have, err)
			}
		}
		if resolved != 1 {
			t.Errorf("the secret was resolved %d times", resolved)
		}
	}
}
