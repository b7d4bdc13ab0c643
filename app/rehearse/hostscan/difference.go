package hostscan

import (
	"cmp"
	"fmt"
	"strings"
)

// Sides names the two systems of a comparison, such as "with Ansible" and "with gyrum".
type Sides struct{ First, Second string }

// Contrast describes the two values of an attribute. An empty value is absent.
func (s Sides) Contrast(what, a, b string) string {
	return strings.TrimSpace(fmt.Sprintf("%s %s %s, %s %s", what, cmp.Or(a, "absent"), s.First, cmp.Or(b, "absent"), s.Second))
}

// FirstDifference contrasts the first lines that differ in two unequal texts.
func (s Sides) FirstDifference(a, b string) string {
	for {
		lineA, restA, _ := strings.Cut(a, "\n")
		lineB, restB, _ := strings.Cut(b, "\n")
		if a, b = restA, restB; lineA != lineB || a+b == "" {
			return s.Contrast("rule", strings.TrimSpace(lineA), strings.TrimSpace(lineB))
		}
	}
}

// ContentDiffers is the difference of two files that differ in nothing else.
const ContentDiffers = "different content"

// EntryDifference describes how two entries differ, or returns "". Owners are compared by name.
func (s Sides) EntryDifference(first, second State, a, b Entry) string {
	if a.Kind != b.Kind {
		return s.Contrast("", a.Kind, b.Kind)
	}
	userA, groupA := first.Owners(a)
	userB, groupB := second.Owners(b)
	var details []string
	for _, f := range [][3]string{{"mode", a.Mode, b.Mode}, {"owner", userA, userB}, {"group", groupA, groupB}, {"target", a.Target, b.Target}} {
		if f[1] != f[2] {
			details = append(details, s.Contrast(f[0], f[1], f[2]))
		}
	}
	if a.Digest != b.Digest || a.Kind == Regular && a.Digest == "" {
		details = append(details, ContentDiffers)
	}
	if a.Xattrs != b.Xattrs {
		details = append(details, "different ACLs, capabilities or extended attributes")
	}
	return strings.Join(details, "; ")
}
