package remote

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"syscall"

	"github.com/klauspost/compress/zstd"
)

const (
	linkName         = "gyrum-link"
	howToGetPrograms = "use a release archive, which has the programs for all hosts, or run make host-programs in the source directory"
)

// Programs finds and compresses the programs that a controller uploads.
type Programs struct {
	// Self is the path of the running program, without symbolic links.
	Self string
	// Cache is a private directory for digests and compressed programs. It may be empty.
	Cache string

	mu     sync.Mutex
	byArch map[string]*program
}

type program struct {
	path, digest string
	size         int64
	// packed returns the program in each format that start.sh can ask for.
	packed map[string]func() ([]byte, error)
	// linkDigest returns "" if gyrum-link is not installed. Hosts then download with apt.
	linkDigest func() (string, error)
}

// beside returns the path of a file that is installed with a program.
func beside(program, name string) string {
	path := filepath.Join(filepath.Dir(program), name)
	if _, err := os.Stat(path); err == nil {
		return path
	}
	return filepath.Join(filepath.Dir(program), "../lib/gyrum", name)
}

func (p *program) linkPath() string { return beside(p.path, linkName) }

// find returns the program for the output of uname -sm.
func (ps *Programs) find(platform string) (*program, error) {
	arch := map[string]string{"Linux x86_64": "amd64", "Linux aarch64": "arm64"}[platform]
	if arch == "" {
		return nil, fmt.Errorf("the host runs %.40q; gyrum manages Linux on amd64 and arm64", platform)
	}
	ps.mu.Lock()
	defer ps.mu.Unlock()
	if p := ps.byArch[arch]; p != nil {
		return p, nil
	}
	p := &program{path: ps.Self}
	if runtime.GOOS != "linux" || runtime.GOARCH != arch {
		p.path = beside(ps.Self, "linux-"+arch+"/gyrum")
	}
	info, err := os.Stat(p.path)
	if err != nil {
		return nil, fmt.Errorf("the host needs gyrum for linux/%s: %w; %s", arch, err, howToGetPrograms)
	}
	// Hashing the program would cost more than the rest of a check.
	identity := fmt.Append(nil, p.path, info.Size(), info.ModTime().UnixNano(), info.Sys().(*syscall.Stat_t).Ino)
	digest, err := ps.cached(arch+".digest", digestOf(identity), func() ([]byte, error) {
		digest, err := digestOfFile(p.path)
		return []byte(digest), err
	})
	if err != nil {
		return nil, err
	}
	p.digest, p.size, p.packed = string(digest), info.Size(), map[string]func() ([]byte, error){}
	for format, pack := range map[string]func([]byte) ([]byte, error){"deb": packDeb, "gzip": packGzip} {
		p.packed[format] = sync.OnceValues(func() ([]byte, error) {
			return ps.cached(arch+"."+format, p.digest, func() ([]byte, error) { return p.pack(pack) })
		})
	}
	p.linkDigest = sync.OnceValues(func() (string, error) {
		digest, err := digestOfFile(p.linkPath())
		if errors.Is(err, fs.ErrNotExist) {
			return "", nil
		}
		return digest, err
	})
	if ps.byArch == nil {
		ps.byArch = map[string]*program{}
	}
	ps.byArch[arch] = p
	return p, nil
}

func (p *program) pack(compress func([]byte) ([]byte, error)) ([]byte, error) {
	raw, err := os.ReadFile(p.path)
	if err != nil {
		return nil, err
	}
	if digestOf(raw) != p.digest {
		return nil, fmt.Errorf("%s has changed; run the command again", p.path)
	}
	return compress(raw)
}

// cached returns what compute returned for the same key. An entry is the key, a checksum and the value, so a torn write is a miss.
func (ps *Programs) cached(name, key string, compute func() ([]byte, error)) ([]byte, error) {
	if ps.Cache == "" {
		return compute()
	}
	file, header := filepath.Join(ps.Cache, "ssh-"+name), len(key)+2*sha256.Size
	if entry, _ := os.ReadFile(file); len(entry) > header && string(entry[:header]) == key+digestOf(entry[header:]) {
		return entry[header:], nil
	}
	value, err := compute()
	if err == nil {
		_ = os.WriteFile(file, append([]byte(key+digestOf(value)), value...), 0o600) // only the next run gets slower
	}
	return value, err
}

func digestOfFile(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	hash := sha256.New()
	_, err = io.Copy(hash, f)
	return hex.EncodeToString(hash.Sum(nil)), err
}

func packGzip(raw []byte) ([]byte, error) {
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_, err := w.Write(raw)
	err = errors.Join(err, w.Close())
	return out.Bytes(), err
}

// packDeb compresses with zstd and wraps the result as the data member of a .deb, because dpkg-deb is the only zstd decoder of a
// minimal Debian. No package is installed.
func packDeb(raw []byte) ([]byte, error) {
	w, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedBetterCompression), zstd.WithWindowSize(32<<20), zstd.WithEncoderConcurrency(1))
	if err != nil {
		return nil, err
	}
	defer w.Close()
	out := []byte("!<arch>\n")
	add := func(name string, data []byte) {
		out = append(fmt.Appendf(out, "%-16s%-12d%-6d%-6d%-8d%-10d`\n", name, 0, 0, 0, 644, len(data)), data...)
		if len(data)%2 == 1 {
			out = append(out, '\n')
		}
	}
	add("debian-binary", []byte("2.0\n"))
	add("control.tar", make([]byte, 1024))
	add("data.tar.zst", w.EncodeAll(raw, nil))
	return out, nil
}
