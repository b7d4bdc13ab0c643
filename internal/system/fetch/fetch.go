// Package fetch downloads a URL through a child process, so that gyrum itself contains no HTTP or TLS code.
package fetch

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"gyrum.ai/internal/system/own"
)

const (
	// MaxSize limits a download, because a server can send data without end.
	MaxSize = 4 << 30
	maxTime = time.Hour
	// RehearsalNetwork is where a rehearsal, which has no network of its own, mounts the machine's network namespace.
	RehearsalNetwork = "/gyrum-rehearsal/network"
)

// Get writes the content of a URL to w and returns its SHA-256 digest.
func Get(ctx context.Context, url string, w io.Writer) (digest string, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, maxTime, errors.New("the download took more than an hour"))
	defer cancel()
	url, _, _ = strings.Cut(url, "#")
	hash := sha256.New()
	out := &limitedWriter{w: io.MultiWriter(w, hash), left: MaxSize}
	if argv := helper(); argv != nil {
		err = run(ctx, strings.NewReader(url), out, argv...)
	} else {
		err = getWithApt(ctx, url, out)
	}
	if err != nil {
		return "", fmt.Errorf("%s could not be fetched: %w", url, cmp.Or(out.err, context.Cause(ctx), err))
	}
	return hex.EncodeToString(hash.Sum(nil)), nil
}

// helper returns the command line of gyrum-link, or nil if it is not installed with this program.
func helper() []string {
	program, err := own.Program("gyrum-link")
	if err != nil {
		return nil
	}
	if _, err := os.Stat(RehearsalNetwork); err == nil {
		return []string{"nsenter", "--net=" + RehearsalNetwork, program, "fetch"}
	}
	return []string{program, "fetch"}
}

// getWithApt serves programs that embed the engine and do not ship gyrum-link.
func getWithApt(ctx context.Context, url string, w io.Writer) error {
	dir, err := os.MkdirTemp("/var/tmp", "gyrum-fetch-") // /tmp may be in memory
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	name := filepath.Join(dir, "download")
	err = run(ctx, nil, nil, "prlimit", fmt.Sprint("--fsize=", int64(MaxSize)), "/usr/lib/apt/apt-helper", "-o", "APT::Sandbox::User=root", "download-file", url, name)
	if err != nil {
		return fmt.Errorf("%w (apt-helper was used, because gyrum-link is not installed beside this program)", err)
	}
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	_, err = io.Copy(w, f)
	return err
}

func run(ctx context.Context, in io.Reader, out io.Writer, argv ...string) error {
	var said strings.Builder
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Dir, cmd.Stdin, cmd.Stdout, cmd.Stderr = "/", in, out, &limitedWriter{w: &said, left: 64 << 10}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // Ctrl-C lets a running action finish
	cmd.Env = []string{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C.UTF-8"}
	for _, name := range []string{"http_proxy", "https_proxy", "no_proxy"} {
		if value := os.Getenv(name); value != "" {
			cmd.Env = append(cmd.Env, name+"="+value)
		}
	}
	err := cmd.Run()
	if err != nil && said.Len() > 0 {
		return errors.New(strings.Join(strings.Fields(strings.TrimPrefix(said.String(), "gyrum-link:")), " "))
	}
	return err
}

// limitedWriter keeps its error, because os/exec reports the child's broken pipe in its place.
type limitedWriter struct {
	w    io.Writer
	left int64
	err  error
}

func (l *limitedWriter) Write(p []byte) (n int, err error) {
	if l.left -= int64(len(p)); l.left < 0 {
		l.err = fmt.Errorf("it is larger than the limit of %d GiB", MaxSize>>30)
	} else {
		n, l.err = l.w.Write(p)
	}
	return n, l.err
}
