package pin

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"

	"gyrum.ai/internal/system/fetch"
)

type kind int

const (
	plainFile kind = iota
	archive
	debFile
	aptKey
	gitRef
)

// source is what a pin is resolved from.
type source struct {
	kind              kind
	url, ref, keyFile string
}

// answer is what a server has for a source.
type answer struct {
	pin string
	// head is the beginning of a file, and all of an apt key.
	head []byte
	// defaultBranch is set if the source has no ref.
	defaultBranch string
	isTag         bool
	err           error
}

// resolver asks for each source once.
type resolver struct {
	env   []string
	known map[source]answer
}

func (r *resolver) ask(ctx context.Context, s source) answer {
	found, isKnown := r.known[s]
	switch {
	case isKnown:
		return found
	case s.kind == gitRef:
		found = r.askGit(ctx, s)
	default:
		found = download(ctx, s)
	}
	r.known[s] = found
	return found
}

// maxHead is larger than any key of a repository.
const maxHead = 1 << 20

// headWriter keeps the beginning of what is written to it.
type headWriter struct{ head []byte }

func (w *headWriter) Write(p []byte) (int, error) {
	w.head = append(w.head, p[:min(len(p), maxHead-len(w.head))]...)
	return len(p), nil
}

func download(ctx context.Context, s source) answer {
	if !strings.HasPrefix(s.url, "https://") && !strings.HasPrefix(s.url, "http://") {
		return answer{err: errors.New("the URL must begin with https:// or http://")}
	}
	var w headWriter
	sum, err := fetch.Get(ctx, s.url, &w)
	if err != nil {
		return answer{err: errors.Unwrap(err)} // the caller names the URL
	}
	return answer{pin: sum, head: w.head, err: s.implausible(w.head)}
}

// implausible returns an error if a server has sent something else than the file, as login pages and mirror lists do with the status 200.
func (s source) implausible(head []byte) error {
	start := bytes.ToLower(bytes.TrimSpace(head[:min(len(head), 512)]))
	isPage := bytes.HasPrefix(start, []byte("<!doctype html")) || bytes.HasPrefix(start, []byte("<html"))
	wantsPage := s.kind == plainFile && strings.Contains(strings.ToLower(s.url), ".htm")
	switch {
	case isPage && !wantsPage:
		return errors.New("the server sent a web page; give the URL of the file itself, or write the digest yourself if you mean the page")
	case len(head) == 0:
		return errors.New("the server sent an empty file")
	case s.kind == debFile && !bytes.HasPrefix(head, []byte("!<arch>\ndebian-binary")):
		return errors.New("the server sent something else than a .deb file")
	}
	return nil
}

func (r *resolver) askGit(ctx context.Context, s source) answer {
	ref := cmp.Or(s.ref, "HEAD")
	cmd := exec.CommandContext(ctx, "git", "ls-remote", "--symref", "--", s.url, ref, ref+"^{}")
	env := r.env
	if env == nil {
		env = os.Environ()
	}
	// Outside a repository, a URL cannot be taken for the name of a remote.
	cmd.Dir = "/"
	cmd.Env = append(slices.Clone(env), "GIT_ALLOW_PROTOCOL=https:http:ssh:git:file", "LC_ALL=C")
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		reason := cmp.Or(strings.Join(strings.Fields(stderr.String()), " "), err.Error())
		return answer{err: fmt.Errorf("git ls-remote failed: %s", reason)}
	}
	return chooseRef(string(out), s.ref)
}

// chooseRef finds a branch or tag in the output of git ls-remote --symref. An empty ref means the default branch.
func chooseRef(listing, ref string) answer {
	commits := map[string]string{}
	var head string
	for line := range strings.Lines(listing) {
		value, name, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		branch, isSymbolic := strings.CutPrefix(value, "ref: refs/heads/")
		tag, isPeeled := strings.CutSuffix(name, "^{}")
		switch {
		case isSymbolic && name == "HEAD":
			head = branch
		case digest().MatchString(value):
			return answer{err: errors.New("the repository names its commits by SHA-256, and the type git supports only SHA-1; use a download of an archive instead")}
		case !commitID().MatchString(value):
		case isPeeled: // the commit of an annotated tag replaces the id of the tag itself
			commits[tag] = value
		case commits[name] == "":
			commits[name] = value
		}
	}

	branch, tag, exact := commits["refs/heads/"+ref], commits["refs/tags/"+ref], commits[ref]
	switch {
	case ref == "" && head != "" && commits["HEAD"] != "":
		return answer{pin: commits["HEAD"], defaultBranch: head}
	case ref == "":
		return answer{err: errors.New("the repository has no default branch; give ref: a branch or tag")}
	case exact != "":
		return answer{pin: exact, isTag: strings.HasPrefix(ref, "refs/tags/")}
	case branch != "" && tag != "" && branch != tag:
		return answer{err: fmt.Errorf("a branch and a tag have this name; write ref: refs/heads/%s or ref: refs/tags/%[1]s", ref)}
	case branch == "" && tag == "":
		return answer{err: errors.New("the repository has no branch or tag of this name")}
	}
	return answer{pin: cmp.Or(tag, branch), isTag: tag != ""}
}
