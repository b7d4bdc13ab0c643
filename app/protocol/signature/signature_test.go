package signature_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/app/protocol/signature"
)

// key makes a key and returns its file.
func key(t *testing.T, name string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), name)
	if out, err := exec.Command("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", name, "-f", file).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return file
}

func public(t *testing.T, file string) string {
	t.Helper()
	raw, err := os.ReadFile(file + ".pub")
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(raw))
}

func TestWhoseSignaturesCount(t *testing.T) {
	alice, ci, mallory := key(t, "alice"), key(t, "ci"), key(t, "mallory")
	signers, err := signature.ParseSigners([]byte("# people\nalice namespaces=\"approval@gyrum.ai\" " + public(t, alice) + "\n\nci " + public(t, ci) + "\n"))
	if err != nil {
		t.Fatal(err)
	}
	text := []byte("restart everything")
	for _, tt := range []struct {
		name, key, signed, verified, want string
		text                              string
	}{
		{"the right one", alice, signature.Approval, signature.Approval, "alice", "restart everything"},
		{"another text", alice, signature.Approval, signature.Approval, "does not match the text", "restart nothing"},
		{"for something else", alice, signature.Request, signature.Approval, `is for "request@gyrum.ai"`, "restart everything"},
		{"may not sign that", alice, signature.Catalog, signature.Catalog, "may not sign for catalog@gyrum.ai", "restart everything"},
		{"may sign everything", ci, signature.Catalog, signature.Catalog, "ci", "restart everything"},
		{"a stranger", mallory, signature.Approval, signature.Approval, "may not sign", "restart everything"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			signed, err := signature.Sign(t.Context(), tt.key, tt.signed, text)
			if err != nil {
				t.Fatal(err)
			}
			got, err := signers.Verify(tt.verified, []byte(tt.text), signed)
			if err != nil {
				got = err.Error()
			}
			if !strings.Contains(got, tt.want) || (err == nil) != (got == tt.want) {
				t.Errorf("got %q", got)
			}
		})
	}
}

// OpenSSH itself must accept the file and the signature.
func TestOpenSSHVerifiesTheSame(t *testing.T) {
	alice := key(t, "alice")
	signed, err := signature.Sign(t.Context(), alice, signature.Approval, []byte("text"))
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	allowed, made := filepath.Join(dir, "signers"), filepath.Join(dir, "signature")
	_ = os.WriteFile(allowed, []byte("alice namespaces=\"approval@gyrum.ai\" "+public(t, alice)+"\n"), 0o600)
	_ = os.WriteFile(made, signed, 0o600)
	verify := exec.Command("ssh-keygen", "-Y", "verify", "-f", allowed, "-I", "alice", "-n", signature.Approval, "-s", made)
	verify.Stdin = strings.NewReader("text")
	if out, err := verify.CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}

func TestFilesThatAreNoSigners(t *testing.T) {
	good := public(t, key(t, "x"))
	for _, tt := range []struct{ name, line, want string }{
		{"a pattern", "*@example.org " + good, "without patterns"},
		{"an option that would be lost", `x no-touch-required ` + good, "not supported"},
		{"an authority", `x cert-authority ` + good, "cert-authority is not supported"},
		{"only a name", "x", "write the name"},
		{"a damaged key", "x ssh-ed25519 AAAA", "damaged"},
		{"a truncated RSA key", "x ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAABAQ", "damaged"},
		{"an authority after another option", `x namespaces="a",cert-authority ` + good, "cert-authority is not supported"},
		{"UTF-16 without a byte order mark", strings.Join(strings.Split("x "+good, ""), "\x00"), "save it as UTF-8"},
		{"two names", "x,y " + good, "one person"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if _, err := signature.ParseSigners([]byte("\n" + tt.line)); err == nil || !strings.Contains(err.Error(), tt.want) || !strings.HasPrefix(err.Error(), "line 2: ") {
				t.Errorf("got %v", err)
			}
		})
	}
}

func FuzzVerify(f *testing.F) {
	f.Add([]byte("-----BEGIN SSH SIGNATURE-----\nU1NIU0lHAAAAAQ==\n-----END SSH SIGNATURE-----\n"))
	f.Add([]byte("x"))
	signers := signature.Signers{{Name: "x"}}
	f.Fuzz(func(t *testing.T, signed []byte) {
		if name, err := signers.Verify(signature.Approval, nil, signed); err == nil {
			t.Errorf("%q counts as signed by %s", signed, name)
		}
	})
}
