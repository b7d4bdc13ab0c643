package signature_test

import (
	"bufio"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"encoding/pem"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"gyrum.ai/app/protocol/signature"
	"gyrum.ai/app/protocol/signature/signaturetest"
	"gyrum.ai/internal/util/poll"
)

// must returns v, or panics on an error in a test's setup.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func keygen(t *testing.T, args ...string) string {
	file := filepath.Join(t.TempDir(), "key")
	must(exec.Command("ssh-keygen", append([]string{"-q", "-N", "", "-f", file}, args...)...).Output())
	return file
}

// verdicts reports whether gyrum and ssh-keygen accept alice's signature of "text" on 2030-01-15 at noon UTC.
func verdicts(t *testing.T, allowed string, signed []byte) (gyrum, openssh bool) {
	t.Helper()
	dir := t.TempDir()
	for name, raw := range map[string][]byte{"signers": []byte(allowed + "\n"), "signature": signed} {
		if err := os.WriteFile(filepath.Join(dir, name), raw, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	verify := exec.Command("ssh-keygen", "-Y", "verify", "-f", "signers", "-I", "alice", "-n", signature.Catalog, "-s", "signature", "-Overify-time=203001151200Z")
	verify.Dir, verify.Stdin = dir, strings.NewReader("text")
	signers, err := signature.ParseSigners([]byte(allowed))
	if err == nil {
		_, err = signers.VerifyAt(time.Date(2030, 1, 15, 12, 0, 0, 5, time.UTC), signature.Catalog, []byte("text"), signed)
	}
	return err == nil, verify.Run() == nil
}

func TestOptionsMeanWhatTheyMeanToOpenSSH(t *testing.T) {
	alice := signaturetest.New("alice")
	signed := alice.Sign(signature.Catalog, []byte("text"))
	for want, all := range map[bool][]string{
		true: {
			``, "\t", `namespaces="catalog@gyrum.ai"`, `NameSpaces="a b,catalog@gyrum.ai"`, `namespaces="*@gyrum.ai"`, `namespaces="c?talog*"`,
			`namespaces="*,!approval@*"`, `namespaces="[,,*"`, `valid-before="20300117"`, `valid-after="20300114"`, `valid-before="203001151200Z"`,
			`valid-after="20300115120000z"`, `valid-before="20300116UTC"`, `namespaces="a,catalog@gyrum.ai",valid-before="20310101"`,
			`valid-after="20200101",valid-before="20310101",namespaces="*"`,
			`valid-before="20200101" ` + alice.Public() + " a \"comment\r\nalice", `namespaces="a" ` + alice.Public() + "\n  # comment\n alice",
		},
		false: {
			`namespaces="catalog@gyrum.ai,approval@gyrum.ai",valid-before="20200101"`, `valid-before="20300115115959Z"`, `valid-before="20300115Z"`,
			`valid-after="20300115120001Z"`, `namespaces=""`, `namespaces="!approval@gyrum.ai"`, `namespaces="*,!catalog@*"`, `namespaces="!cat*,*"`,
			`namespaces="a, catalog@gyrum.ai"`, `namespaces="CATALOG@gyrum.ai"`, `namespaces="[c]atalog@gyrum.ai"`, `namespaces="catalog"`,
			`namespaces=catalog@gyrum.ai`, `namespaces="*`, `namespaces="*",`, `namespaces="*",namespaces="*"`, `namespaces="*" valid-before="20310101"`,
			`cert-authority`, `namespaces="*",cert-authority`, `restrict`, `valid-before=20310101`, `valid-before="2031-01-01"`, `valid-before="2031010112"`,
			`valid-before="20311301"`, `valid-before=""`, `valid-before="00010101Z"`, `valid-after="19700101Z"`,
			`valid-after="203001151200Z",valid-before="203001151200Z"`,
		},
	} {
		for _, options := range all {
			if gyrum, openssh := verdicts(t, "alice "+options+" "+alice.Public(), signed); gyrum != want || openssh != want {
				t.Errorf("%s: gyrum %v, ssh-keygen %v, want %v", options, gyrum, openssh, want)
			}
		}
	}
}

func TestKeyTypes(t *testing.T) {
	for _, kind := range []string{"-t ed25519", "-t rsa -b 2048", "-t ecdsa -b 256", "-t ecdsa -b 384", "-t ecdsa -b 521"} {
		file := keygen(t, strings.Fields(kind)...)
		for text, want := range map[string]bool{"text": true, "another text": false} {
			signed := must(signature.Sign(t.Context(), file, signature.Catalog, []byte(text)))
			if gyrum, openssh := verdicts(t, "alice "+public(t, file), signed); gyrum != want || openssh != want {
				t.Errorf("%s, %s: gyrum %v, ssh-keygen %v", kind, text, gyrum, openssh)
			}
		}
	}
	file := keygen(t, "-t", "ed25519")
	must(exec.Command("ssh-keygen", "-q", "-s", file, "-I", "alice", file+".pub").Output())
	if _, err := signature.ParseSigners([]byte("alice " + public(t, file+"-cert"))); err == nil || !strings.Contains(err.Error(), "not supported") {
		t.Errorf("a certificate: %v", err)
	}
}

// signWith returns a signature file for "text", for signatures that ssh-keygen cannot make here.
func signWith(key []byte, sign func(data []byte) *ssh.Signature) []byte {
	digest := sha512.Sum512([]byte("text"))
	data := append([]byte("SSHSIG"), ssh.Marshal(struct{ A, B, C, D string }{signature.Catalog, "", "sha512", string(digest[:])})...)
	blob := ssh.Marshal(struct{ A, B, C, D, E string }{string(key), signature.Catalog, "", "sha512", string(ssh.Marshal(sign(data)))})
	return pem.EncodeToMemory(&pem.Block{Type: "SSH SIGNATURE", Bytes: append([]byte("SSHSIG\x00\x00\x00\x01"), blob...)})
}

func TestRSANeedsSHA2(t *testing.T) {
	file := keygen(t, "-t", "rsa", "-b", "2048")
	signer := must(ssh.ParsePrivateKey(must(os.ReadFile(file)))).(ssh.AlgorithmSigner)
	for algorithm, want := range map[string]bool{ssh.KeyAlgoRSA: false, ssh.KeyAlgoRSASHA256: true} {
		signed := signWith(signer.PublicKey().Marshal(), func(data []byte) *ssh.Signature { return must(signer.SignWithAlgorithm(rand.Reader, data, algorithm)) })
		if gyrum, openssh := verdicts(t, "alice "+public(t, file), signed); gyrum != want || openssh != want {
			t.Errorf("%s: gyrum %v, ssh-keygen %v", algorithm, gyrum, openssh)
		}
	}
}

func TestASecurityKeyMustBeTouched(t *testing.T) {
	private := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	key := ssh.Marshal(struct{ Type, Key, Application string }{ssh.KeyAlgoSKED25519, string(private.Public().(ed25519.PublicKey)), "ssh:"})
	for flags, touched := range map[byte]bool{0: false, 1: true} {
		signed := signWith(key, func(data []byte) *ssh.Signature {
			application, content, rest := sha256.Sum256([]byte("ssh:")), sha256.Sum256(data), []byte{flags, 0, 0, 0, 7}
			return &ssh.Signature{Format: ssh.KeyAlgoSKED25519, Blob: ed25519.Sign(private, append(append(application[:], rest...), content[:]...)), Rest: rest}
		})
		if gyrum, openssh := verdicts(t, "alice "+ssh.KeyAlgoSKED25519+" "+base64.StdEncoding.EncodeToString(key), signed); gyrum != touched || touched && !openssh {
			t.Errorf("touched %v: gyrum %v, ssh-keygen %v", touched, gyrum, openssh)
		}
	}
}

func TestStoredSignersStayUsable(t *testing.T) {
	file := "alice namespaces=approval@gyrum.ai,catalog@gyrum.ai " + signaturetest.New("").Public() +
		"\nca namespaces=\"catalog@gyrum.ai,a\",cert-authority " + signaturetest.New("").Public() +
		"\nold namespaces=catalog@gyrum.ai,valid-before=20200101 " + signaturetest.New("").Public()
	if may := must(signature.ParseStored([]byte(file))).May(signature.Catalog); strings.Join(may, " ") != "alice" {
		t.Errorf("%v may publish", may)
	}
}

// With DISPLAY set, ssh-keygen starts ssh-askpass unless its standard input is a terminal. The test runs itself under script(1).
func TestThePassphraseIsAskedAtTheTerminal(t *testing.T) {
	if file := os.Getenv("GYRUM_TEST_KEY"); file != "" {
		must(signature.Sign(t.Context(), file, signature.Catalog, []byte("text")))
		return
	}
	if runtime.GOOS != "linux" {
		t.Skip("needs script(1) of util-linux")
	}
	ctx, cancel := context.WithTimeout(t.Context(), poll.Limit)
	defer cancel()
	cmd := exec.CommandContext(ctx, "script", "-qec", `"$SELF" -test.run=`+t.Name(), os.DevNull)
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "SELF=" + os.Args[0], "DISPLAY=none", "SSH_ASKPASS=/bin/false",
		"GYRUM_TEST_KEY=" + keygen(t, "-t", "ed25519", "-a", "1", "-N", "open sesame")}
	in, out := must(cmd.StdinPipe()), bufio.NewReader(must(cmd.StdoutPipe()))
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	prompt, _ := out.ReadString(':')
	_, _ = io.WriteString(in, "open sesame\n")
	rest, _ := io.ReadAll(out)
	if err := cmd.Wait(); err != nil || !strings.Contains(prompt, "Enter passphrase") {
		t.Errorf("%v: %s%s", err, prompt, rest)
	}
}

func FuzzParseSigners(f *testing.F) {
	f.Add(`alice namespaces="*,!a?",valid-after="20200101",valid-before="203001011200Z" ` + signaturetest.New("").Public() + " x\n#\n")
	f.Fuzz(func(t *testing.T, file string) {
		stored, _ := signature.ParseStored([]byte(file))
		if strict, err := signature.ParseSigners([]byte(file)); err == nil && !reflect.DeepEqual(strict, stored) {
			t.Errorf("%q means something else once it is stored", file)
		}
		if names := stored.May(signature.Catalog); slices.Contains(names, "") {
			t.Errorf("%q has a signer without a name", file)
		}
	})
}
