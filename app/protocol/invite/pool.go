package invite

import (
	"crypto/rand"
	"strings"
)

// MaxPoolName is the longest name of a pool that leaves room in a DNS label for the suffix of its members.
const MaxPoolName = 57

// NameMember sets the name under which a machine joins the invitation's pool: the pool, the machine's name and a random suffix, because
// images share host names and clouds reuse them.
func (i *Invite) NameMember(machine string) {
	words := strings.FieldsFunc(strings.TrimPrefix(strings.ToLower(machine)+"-", i.Pool+"-"), func(r rune) bool {
		return (r < 'a' || r > 'z') && (r < '0' || r > '9')
	})
	name := i.Pool + "-" + strings.Join(words, "-")
	i.Host = strings.TrimRight(name[:min(len(name), MaxPoolName)], "-") + "-" + strings.ToLower(rand.Text()[:5])
}

// admits reports whether a machine may join under this name.
func (e *Entry) admits(host string) bool {
	if e.Pool != "" {
		return strings.HasPrefix(host, e.Pool+"-")
	}
	return e.Host == host
}
