package packaging

import (
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"
)

// secretValue is the value of every secret.
const secretValue = "tiger99"

var (
	secretOnHost    = regexp.MustCompile(`secret_ref: "?file:([\w/.-]+)`)
	secretInCatalog = regexp.MustCompile(`secret_ref: "?age:secrets/([\w-]+)\.age`)
)

// writeRoles gives each example a role with its sources and secrets, and pins them.
func (l *routeLab) writeRoles(examples []*example) {
	offered := func(name string) string {
		return l.operator.Shell("apt-cache policy " + name + " | sed -n 's/ *Candidate: //p'")
	}
	postgres, _, _ := strings.Cut(offered("postgresql"), "+")
	versions := strings.NewReplacer("$NGINX", offered("nginx"), "$POSTGRES", postgres)

	for _, e := range examples {
		resources := e.declaration(l.t, versions)
		l.write("host-roles/"+e.role+".yaml", "role: "+e.role+"\nversion: 1\nresources:\n"+resources)
		for name, content := range l.sourcesOf(e, resources) {
			l.write(path.Join("host-roles", e.role, "files", name), content)
		}
		for _, secret := range secretInCatalog.FindAllStringSubmatch(resources, -1) {
			l.operate("printf " + secretValue + " | gyrum secret set " + secret[1])
		}
	}
	l.operate("gyrum pin; gyrum pin --check")
}

// sourcesOf returns the files that the resources name as their sources.
func (l *routeLab) sourcesOf(e *example, resources string) map[string]string {
	var declared []struct{ Type, Source string }
	err := yaml.Unmarshal([]byte(resources), &declared)
	if err != nil {
		l.t.Fatalf("%s: %v", e.role, err)
	}

	files := map[string]string{}
	for _, d := range declared {
		switch {
		case d.Source == "":
		case d.Type == "directory":
			files[d.Source+"/example.conf"] = "# from " + e.role + "\n"
		case path.Ext(d.Source) == ".crt":
			files[d.Source] = l.web.certificate
		case path.Ext(d.Source) == ".json":
			files[d.Source] = "{}\n"
		default:
			files[d.Source] = "# from " + e.role + "\n"
		}
	}
	maps.Copy(files, e.files)
	return files
}

// preparation returns the script that gives a host the example's secrets and other preconditions.
func (e *example) preparation() string {
	var script strings.Builder
	for _, secret := range secretOnHost.FindAllStringSubmatch(e.text, -1) {
		script.WriteString("mkdir -p " + path.Dir(secret[1]) + "\n")
		script.WriteString("(umask 077; printf " + secretValue + " >" + secret[1] + ")\n")
	}
	return script.String() + e.script
}

// schedule divides examples into applies. Some declare one thing in different ways, and so cannot
// be roles of a host at the same time.
type schedule struct {
	lab      *routeLab
	examples []*example
	applies  [][]*example
	// applyOf has the index in applies of each example that has its place.
	applyOf map[*example]int
}

func (l *routeLab) schedule(examples []*example) [][]*example {
	s := schedule{lab: l, examples: examples, applyOf: map[*example]int{}}
	for _, e := range examples {
		s.place(e)
	}
	return s.applies
}

// place puts an example into the first apply in which gyrum validate accepts it, and returns its
// index.
func (s *schedule) place(e *example) int {
	at, isPlaced := s.applyOf[e]
	if isPlaced {
		return at
	}

	if e.later {
		at = 1
	}
	for _, page := range e.after {
		first := slices.IndexFunc(s.examples, func(other *example) bool { return other.page == page })
		at = max(at, s.place(s.examples[first]))
	}

	for ; ; at++ {
		for len(s.applies) <= at {
			s.applies = append(s.applies, nil)
		}
		together := append(slices.Clone(s.applies[at]), e)
		s.lab.assign(s.lab.routes[0], together)
		r := s.lab.operator.Try(operatorInCatalog + "gyrum validate")
		if r.Code == 0 {
			s.applies[at] = together
			s.applyOf[e] = at
			return at
		}
		if len(together) == 1 {
			s.lab.t.Fatalf("%s is not valid: %s", e.role, r)
		}
	}
}

// assign makes examples the only roles of a route's host.
func (l *routeLab) assign(r route, examples []*example) {
	record := fmt.Sprintf("name: %s\nssh: admin@%s\nroles: [%s]\n", r.record, r.host.Address(), rolesOf(examples))
	record += "accepted_differences: {'problem:dropped-access:*': the examples of earlier rounds stay}\n"
	l.write("hosts/"+r.record+".yaml", record)
}

func rolesOf(examples []*example) string {
	var roles []string
	for _, e := range examples {
		roles = append(roles, e.role)
	}
	return strings.Join(roles, ", ")
}
