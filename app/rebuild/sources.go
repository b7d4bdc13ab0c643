package rebuild

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/system/machine"
	"gyrum.ai/internal/util/tool"
)

const aptTime = time.Minute

// recordedFacts returns the architecture and the release in a host record. Missing facts are empty.
func recordedFacts(recorded []catalog.Recorded) (f machine.Facts) {
	fields := map[string]*string{"arch": &f.Arch, "os.id": &f.OS.ID, "os.version": &f.OS.Version, "os.codename": &f.OS.Codename}
	for _, r := range recorded {
		if field := fields[r.Name]; field != nil {
			*field = r.Value
		}
	}
	return f
}

// agrees reports whether a release has all facts that were recorded.
func agrees(recorded, r machine.Release) bool {
	return machine.Release{ID: cmp.Or(recorded.ID, r.ID), Version: cmp.Or(recorded.Version, r.Version), Codename: cmp.Or(recorded.Codename, r.Codename)} == r
}

func describe(r machine.Release) string {
	return strings.Join(strings.Fields(r.ID+" "+r.Version+" "+r.Codename), " ")
}

// chooseRelease returns the release to build: the recorded one, or this machine's.
func chooseRelease(recorded, local machine.Release) (machine.Release, error) {
	r := recorded
	if agrees(recorded, local) {
		r = local
	}
	switch {
	case r.ID != "" && r.ID != "debian" && r.ID != "ubuntu":
		return r, fmt.Errorf("gyrum builds only Debian and Ubuntu, not %s: supply a root file system with --base", r.ID)
	case r.ID == "" || !regexp.MustCompile(`^[a-z]+$`).MatchString(r.Codename):
		return r, fmt.Errorf("the release %q is incomplete: set machine.os.id and machine.os.codename in the host record, such as debian and trixie", describe(r))
	}
	return r, nil
}

// source is one suite of the distribution's archive.
type source struct {
	uri string
	// pocket follows the codename in the name of the suite.
	pocket     string
	components []string
}

var pockets = []string{"", "-updates", "-security"}

// archiveSources returns the lines of a sources.list for a release. They use this machine's mirrors if it has the same distribution.
// Otherwise there are none, and mmdebstrap uses its default.
func archiveSources(ctx context.Context, r, local machine.Release) (lines []string, err error) {
	if r.ID != local.ID {
		return nil, nil
	}
	targets, err := tool.Output(ctx, aptTime, "apt-get", "indextargets", "--no-release-info", "--format="+targetFormat, "Created-By: Packages")
	if err != nil {
		return nil, fmt.Errorf("this machine's mirrors are unknown: %w", err)
	}
	found := distributionSources(targets, local)
	if !slices.ContainsFunc(found, func(s source) bool { return s.pocket == "" }) {
		return nil, nil
	}
	for _, s := range found {
		lines = append(lines, fmt.Sprintf("deb %s %s%s %s", s.uri, r.Codename, s.pocket, strings.Join(s.components, " ")))
	}
	return lines, nil
}

const targetFormat = "$(REPO_URI) $(RELEASE) $(COMPONENT) $(METAKEY) $(FILENAME)"

// distributionSources returns those of apt's index targets that the distribution has signed for its release. Other repositories are
// left out, because the catalog must declare them.
func distributionSources(targets string, r machine.Release) (found []source) {
	for line := range strings.Lines(targets) {
		f := strings.Fields(line)
		if len(f) != 5 {
			continue
		}
		uri, suite, component := firstMirror(f[0]), f[1], f[2]
		prefix, _, _ := strings.Cut(f[4], strings.ReplaceAll(f[3], "/", "_"))
		header := cmp.Or(head(prefix+"InRelease"), head(prefix+"Release"))
		if !strings.HasPrefix(suite, r.Codename) { // such as stable
			suite = field(header, "Codename")
		}
		pocket, ofRelease := strings.CutPrefix(suite, r.Codename)
		if !strings.HasPrefix(uri, "http") || !strings.EqualFold(field(header, "Origin"), r.ID) || !ofRelease || !slices.Contains(pockets, pocket) {
			continue
		}
		i := slices.IndexFunc(found, func(s source) bool { return s.uri == uri && s.pocket == pocket })
		if i < 0 {
			found = append(found, source{uri, pocket, []string{component}})
		} else if !slices.Contains(found[i].components, component) {
			found[i].components = append(found[i].components, component)
		}
	}
	return found
}

// firstMirror resolves the mirror lists of Debian's cloud images.
func firstMirror(uri string) string {
	uri = strings.TrimSuffix(uri, "/")
	if list, ok := strings.CutPrefix(uri, "mirror+file:"); ok {
		return strings.TrimSuffix(regexp.MustCompile(`(?m)^https?://\S+`).FindString(head(list)), "/")
	}
	return uri
}

// head returns the beginning of a file, or "" if it cannot be read.
func head(name string) string {
	f, err := os.Open(name)
	if err != nil {
		return ""
	}
	defer f.Close()
	raw, _ := io.ReadAll(io.LimitReader(f, 4096))
	return string(raw)
}

func field(header, name string) string {
	_, rest, _ := strings.Cut("\n"+header, "\n"+name+":")
	value, _, _ := strings.Cut(rest, "\n")
	return strings.TrimSpace(value)
}

// withoutLogins returns lines of a sources.list for a report.
func withoutLogins(lines []string) (clean []string) {
	for _, line := range lines {
		words := strings.Fields(line)
		if u, err := url.Parse(words[1]); err == nil {
			u.User = nil
			words[1] = u.String()
		}
		clean = append(clean, strings.Join(words, " "))
	}
	return clean
}

// proxyVariables are passed on to the build and to downloads.
var proxyVariables = []string{"http_proxy", "https_proxy", "no_proxy"}

// aptProxies returns this machine's proxy settings in the syntax of apt.conf. A machine without apt has none.
func aptProxies(ctx context.Context) (string, error) {
	all, err := tool.Output(ctx, aptTime, "apt-config", "dump")
	if err != nil && tool.FailureOf(err) != tool.Missing {
		return "", fmt.Errorf("this machine's proxies are unknown: %w", err)
	}
	settings := regexp.MustCompile(`(?mi)^Acquire::https?::Proxy(::\S+)? ".+";$`).FindAllString(all, -1)
	return strings.Join(settings, "\n") + "\n", nil
}
