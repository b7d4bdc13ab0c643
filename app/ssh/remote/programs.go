package remote

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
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
	// Modules are the built-in modules, of which a host gets only those that it needs. It may be nil.
	Modules fs.FS

	mu     sync.Mutex
	byArch map[string]*program
}

type program struct {
	path string
	info fs.FileInfo
	size int64
	layout
	// isNew is set if the cache did not know the program.
	isNew bool
	// pieces return the parts of the hollow program, in each format that start.sh can ask for.
	pieces map[string][]func() ([]byte, error)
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

// prepareOwn examines the running program while a login is under way, since most hosts have its platform. No host has a program that
// this controller has never seen, so its first piece is compressed too.
func (ps *Programs) prepareOwn() {
	machine := map[string]string{"amd64": "x86_64", "arm64": "aarch64"}[runtime.GOARCH]
	p, err := ps.find("Linux " + machine)
	if err == nil && p.isNew { // a login that needs the program reports its errors
		_, _ = p.pieces["deb"][0]()
	}
}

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
	p.info = info
	p.size = info.Size()
	// Hashing the program would cost more than the rest of a check.
	identity := fmt.Append(nil, p.path, info.Size(), info.ModTime().UnixNano(), info.Sys().(*syscall.Stat_t).Ino)
	encoded, err := ps.cached(arch+".layout", digestOf(identity), func() ([]byte, error) {
		p.isNew = true
		return layoutOf(p.path, ps.Modules)
	})
	if err == nil {
		err = json.Unmarshal(encoded, &p.layout)
	}
	if err != nil {
		return nil, err
	}
	hollow := sync.OnceValues(p.readHollow)
	p.pieces = map[string][]func() ([]byte, error){
		"deb":  ps.piecesOf(p, arch+".deb", hollow, packDeb),
		"gzip": ps.piecesOf(p, arch+".gzip", hollow, packGzip),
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

// pieceSize divides the program, so that one piece is compressed while another is sent and a third is unpacked.
const pieceSize = 6 << 20

// piecesOf returns functions that compress each piece of a program once.
func (ps *Programs) piecesOf(p *program, name string, read func() ([]byte, error), compress func([]byte) ([]byte, error)) []func() ([]byte, error) {
	var pieces []func() ([]byte, error)
	for start := int64(0); start < p.size; start += pieceSize {
		pack := func() ([]byte, error) {
			raw, err := read()
			if err != nil {
				return nil, err
			}
			return compress(raw[start:min(start+pieceSize, p.size)])
		}
		pieces = append(pieces, sync.OnceValues(func() ([]byte, error) {
			return ps.cached(fmt.Sprint(name, ".", start/pieceSize), p.Digest, pack)
		}))
	}
	return pieces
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
	w, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedBetterCompression), zstd.WithWindowSize(8<<20), zstd.WithEncoderConcurrency(1))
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
