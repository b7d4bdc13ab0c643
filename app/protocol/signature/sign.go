package signature

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// Fingerprint returns the fingerprint of a public key, as ssh-keygen -l prints it.
func Fingerprint(key []byte) string {
	sum := sha256.Sum256(key)
	return "SHA256:" + base64.RawStdEncoding.EncodeToString(sum[:])
}

// Sign signs a message with ssh-keygen. The key is a private key, or a public one if an agent has the private one. ssh-keygen asks for
// a passphrase or for a touch if the key needs one.
func Sign(ctx context.Context, key, namespace string, message []byte) ([]byte, error) {
	// ssh-keygen prompts at the terminal only if that is its standard input, so the message goes through a file.
	dir, err := os.MkdirTemp("", "gyrum-sign-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	file := filepath.Join(dir, "message")
	if err := os.WriteFile(file, message, 0o600); err != nil {
		return nil, err
	}
	var said bytes.Buffer
	cmd := exec.CommandContext(ctx, "ssh-keygen", "-q", "-Y", "sign", "-n", namespace, "-f", key, file)
	cmd.Stderr = &said
	if tty, err := os.OpenFile("/dev/tty", os.O_RDWR, 0); err == nil {
		defer tty.Close()
		cmd.Stdin, cmd.Stderr = tty, tty // the request to touch a security key goes to standard error
	}
	err = cmd.Run()
	if errors.Is(err, exec.ErrNotFound) {
		return nil, errors.New("ssh-keygen is missing: install openssh-client")
	}
	if err != nil {
		if _, missing := os.Stat(key); missing != nil {
			return nil, fmt.Errorf("%w; name the file of your key, or make one with ssh-keygen -t ed25519", missing)
		}
		return nil, fmt.Errorf("sign with %s: %s", key, cmp.Or(string(bytes.TrimSpace(said.Bytes())), "ssh-keygen: "+err.Error()))
	}
	signed, err := os.ReadFile(file + ".sig")
	if err == nil {
		_, err = parse(signed)
	}
	if err != nil {
		return nil, fmt.Errorf("sign with %s: %w", key, err)
	}
	return signed, nil
}
