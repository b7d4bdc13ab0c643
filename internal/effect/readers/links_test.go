package readers

import "testing"

// globCounter is a host in which no pattern matches.
type globCounter struct {
	Host
	globs int
}

func (h *globCounter) Glob(string) ([]string, error) {
	h.globs++
	return nil, nil
}

func TestTheLinksOfAGroupShareOneSearch(t *testing.T) {
	host := &globCounter{}
	s := NewSurvey(Config{Host: host})
	s.isChanging.Store(true)

	for group := 1; group <= 2; group++ {
		ctx := whileUnchanged(t.Context())
		for _, link := range []string{"/srv/a", "/srv/b", "/srv/c"} {
			s.leadsThrough(ctx, []string{"/etc/app/*.conf"}, resolvedPath{declared: link, real: link, isLink: true})
		}
		if host.globs != group {
			t.Errorf("%d groups have searched %d times", group, host.globs)
		}
	}
}
