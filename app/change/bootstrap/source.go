package bootstrap

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"gyrum.ai/internal/util/lazy"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fetch"
	"gyrum.ai/internal/system/git"
	"gyrum.ai/internal/util/tool"
)

// Kind is the kind of a source.
type Kind int

const (
	// Folder is a catalog that is on the machine already.
	Folder Kind = iota
	// Archive is a file with a packed catalog, or its address.
	Archive
	// Repository is a git repository, or a file of git bundle. Only the newest commit is fetched.
	Repository
)

// Source says where a catalog comes from.
type Source struct {
	Kind Kind
	// Place is a path or an address.
	Place string
	// Ref is the branch or tag of a repository, or the SHA-256 digest of an archive. Both may be empty.
	Ref string
}

var (
	archiveName = lazy.Regexp(`\.(zip|tar|tgz|tar\.(gz|bz2|xz|zst))$`)
	// remote matches an address, also in the short form of ssh: git@example.org:catalog.
	remote  = lazy.Regexp(`^[a-z+]+://|^[^/:]+:`)
	isSHA   = lazy.Regexp(`^[0-9a-f]{64}$`)
	openWay = lazy.Regexp(`^(http|git|ftp)://`)
	// login matches an address with a user or a password. An address for ssh has only a user, which is no secret.
	login = lazy.Regexp(`^(https?://)([^/]*)@`)
)

// ParseSource reads a source as people write it: a folder, ARCHIVE#SHA256 or REPOSITORY#BRANCH, where the part from # on can be left out.
func ParseSource(text string) (Source, error) {
	if login().MatchString(text) {
		return Source{}, fmt.Errorf("%s: leave out the user and the password, because other users can read process arguments; write them to "+
			"/root/.netrc, where git finds them: machine HOST login USER password PASSWORD", login().ReplaceAllString(text, "$1"))
	}
	place, ref, _ := strings.Cut(text, "#")
	s := Source{Place: place, Ref: strings.TrimPrefix(ref, "sha256:")}
	switch {
	case isFolder(text) && !strings.HasSuffix(text, ".git"):
		s.Place, s.Ref = text, ""
	case archiveName().MatchString(place):
		s.Kind = Archive
		if s.Ref != "" && !isSHA().MatchString(s.Ref) {
			return Source{}, fmt.Errorf("%s: after # write the archive's digest, the 64 digits that sha256sum prints", s)
		}
	case remote().MatchString(place), strings.HasSuffix(place, ".git"), strings.HasSuffix(place, bundle):
		s.Kind = Repository
	default:
		return Source{}, fmt.Errorf("%s is not a directory: name a directory with a catalog, an archive such as catalog.tar.gz, or a git URL", text)
	}
	if s.Kind != Folder && openWay().MatchString(place) && (s.Kind == Repository || s.Ref == "") {
		return Source{}, fmt.Errorf("%s: this catalog could be tampered with in transit: use https or ssh, or an archive with its digest, "+
			"URL#SHA256", s)
	}
	if !remote().MatchString(place) {
		abs, err := filepath.Abs(s.Place)
		if err != nil {
			return Source{}, err
		}
		s.Place = abs
	}
	return s, nil
}

// String returns the source as ParseSource reads it.
func (s Source) String() string {
	if s.Ref == "" {
		return s.Place
	}
	return s.Place + "#" + s.Ref
}

const (
	fetchTimeout = 10 * time.Minute
	bundle       = ".bundle"
)

// Fetch puts the catalog into a new folder that only this user can read, because a catalog also has the content of private files.
func (s Source) Fetch(ctx context.Context, folder string) (drift.Catalog, error) {
	if err := os.MkdirAll(filepath.Dir(folder), 0o755); err != nil {
		return drift.Catalog{}, err
	}
	if err := os.Mkdir(folder, 0o700); err != nil {
		return drift.Catalog{}, err
	}
	if s.Kind == Archive {
		return s.unpack(ctx, folder)
	}
	if err := s.clone(ctx, folder); err != nil {
		return drift.Catalog{}, err
	}
	commit := catalog.CommitOf(folder)
	if commit.ID == "" {
		return drift.Catalog{}, fmt.Errorf("%s has no commit, or does not say which branch is the main one: name a branch, %s#BRANCH", s, s.Place)
	}
	return drift.Catalog{Checkout: drift.Checkout{Revision: commit.ID}}, nil
}

// unpack fetches an archive, compares its digest, and unpacks it.
func (s Source) unpack(ctx context.Context, folder string) (drift.Catalog, error) {
	file := folder + ".download"
	defer os.Remove(file)
	sum, err := s.save(ctx, file)
	if err != nil {
		return drift.Catalog{}, err
	}
	if s.Ref != "" && sum != s.Ref {
		return drift.Catalog{}, fmt.Errorf("%s has the digest %s, and not the one that was named", s, sum)
	}
	if err := extract(ctx, file, folder); err != nil {
		return drift.Catalog{}, fmt.Errorf("%s could not be unpacked: %w", s, err)
	}
	if err := liftOut(folder); err != nil {
		return drift.Catalog{}, err
	}
	return drift.Catalog{Digest: "sha256:" + sum}, seal(folder)
}

// save puts the archive into a private file, and returns its digest. A local archive is copied too: whoever owns it could exchange it
// after its digest was compared.
func (s Source) save(ctx context.Context, file string) (sum string, err error) {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	f, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return "", err
	}
	if local := strings.TrimPrefix(s.Place, "file:"); remote().MatchString(local) {
		sum, err = fetch.Get(ctx, s.Place, f)
	} else {
		sum, err = copyWithDigest(f, local)
	}
	return sum, errors.Join(err, f.Close())
}

// copyWithDigest copies the content of a file, and returns its digest.
func copyWithDigest(to io.Writer, file string) (string, error) {
	f, err := os.Open(file)
	if err != nil {
		return "", err
	}
	defer f.Close()
	h := sha256.New()
	_, err = io.Copy(io.MultiWriter(to, h), f)
	return hex.EncodeToString(h.Sum(nil)), err
}

// liftOut moves a catalog up that is in the only folder of an archive, as git archive --prefix and forges pack it.
func liftOut(folder string) error {
	entries, err := os.ReadDir(folder)
	if err != nil {
		return err
	}
	if len(entries) != 1 || !entries[0].IsDir() || entries[0].Name() == "hosts" {
		return nil
	}
	inner := folder + ".inner"
	return errors.Join(os.RemoveAll(inner), os.Rename(filepath.Join(folder, entries[0].Name()), inner), os.Remove(folder), os.Rename(inner, folder), os.Chmod(folder, 0o700))
}

// Sync returns when everything that was written to the system's folders and to this one is on the disk.
func Sync(ctx context.Context, folder string) error {
	return run(ctx, "sync", "--file-system", "/", "/etc", "/usr", "/var", folder)
}

// run runs a program that fetches. Nobody is there to answer its questions.
func run(ctx context.Context, argv ...string) error {
	name := filepath.Base(argv[0])
	env := append(tool.Env("http_proxy", "https_proxy", "no_proxy"), "GIT_TERMINAL_PROMPT=0")
	answer, err := tool.Query{Argv: argv, Name: name, Env: env, Timeout: fetchTimeout, Merged: true}.Run(ctx)
	switch failure := tool.FailureOf(err); {
	case failure == tool.Missing:
		return fmt.Errorf("%w; install it with apt-get install %s", err, name)
	case failure == tool.Exited && answer.Message != "":
		return fmt.Errorf("%s: %s", name, answer.Message)
	}
	return err
}

// unchanged returns an error if a fetched catalog has changes that another fetch would destroy.
func unchanged(folder string) error {
	changed, err := hasChanges(folder)
	if err != nil {
		return fmt.Errorf("%s is not replaced, because it cannot be checked for local changes: %w; if it has none, remove the directory", folder, err)
	}
	if changed {
		return errors.New(folder + " has local changes: save them elsewhere and remove the directory, " +
			"or use them with --catalog " + tool.ShellQuote(folder))
	}
	return nil
}

func hasChanges(folder string) (bool, error) {
	if !isFolder(filepath.Join(folder, ".git")) {
		was, err := os.ReadFile(filepath.Join(folder, unpacked))
		if errors.Is(err, fs.ErrNotExist) {
			return false, nil
		}
		is, differs := contentOf(folder)
		return is != string(was), errors.Join(err, differs)
	}
	checkout := git.Checkout{Dir: folder}
	files, err := checkout.Run(nil, "status", "--porcelain", "--ignored")
	if err != nil || len(files) > 0 {
		return true, err
	}
	commits, err := checkout.Run(nil, "rev-list", "--max-count=1", "--all", "--not", "--remotes", "--tags")
	return len(commits) > 0, err
}

// unpacked is a file in an unpacked catalog. It has the digest of all others.
const unpacked = ".unpacked"

// seal records the digest of the files of an unpacked catalog.
func seal(folder string) error {
	content, err := contentOf(folder)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(folder, unpacked), []byte(content), 0o600)
}

// contentOf returns a digest of the files of an unpacked catalog.
func contentOf(folder string) (string, error) {
	h := sha256.New()
	err := filepath.WalkDir(folder, func(file string, e fs.DirEntry, err error) error {
		name, _ := filepath.Rel(folder, file)
		if err != nil || e.IsDir() || name == unpacked {
			return err
		}
		sum := ""
		if e.Type()&fs.ModeSymlink != 0 {
			sum, err = os.Readlink(file)
		} else {
			sum, err = copyWithDigest(io.Discard, file)
		}
		fmt.Fprintf(h, "%q %q\n", name, sum)
		return err
	})
	return hex.EncodeToString(h.Sum(nil)), err
}
