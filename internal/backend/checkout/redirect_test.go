package checkout

import (
	"strings"
	"testing"
)

func TestRedirection(t *testing.T) {
	const own = "/srv/app/.git/config"
	rewrite := func(to, from string) string { return "[url \"" + to + "\"]\n\tinsteadOf = " + from + "\n" }
	elsewhere := rewrite("https://b.example/", "https://a.example/")
	for _, c := range []struct {
		files map[string]string
		want  string
	}{
		{map[string]string{own: elsewhere}, "insteadOf in " + own},
		{map[string]string{own: rewrite("/srv/mirror/", "https://")}, "insteadOf in " + own},
		{map[string]string{"/home/a/.gitconfig": "[include]\npath = ~/more\n", "/home/a/more": elsewhere + "[include]\npath = more\n"}, "insteadOf in /home/a/more"},
		{map[string]string{own: "[include]\npath = more\n", "/srv/app/.git/more": "[remote \"origin\"]\nurl = /srv/other\n"}, "origin another URL"},
		{map[string]string{"/etc/gitconfig": "[includeIf \"gitdir:/srv/\"]\npath = more\n", "/etc/more": elsewhere}, "insteadOf in /etc/more"},
		{map[string]string{"/etc/gitconfig": "[includeIf \"gitdir:~/projects/\"]\npath = more\n", "/etc/more": elsewhere}, ""},
		{map[string]string{"/etc/gitconfig": rewrite("git@a.example:", "https://a.example/")}, ""},
		{map[string]string{"/etc/gitconfig": rewrite("ssh://git@a.example:2222/", "https://a.example/")}, ""},
		{map[string]string{"/etc/gitconfig": elsewhere, own: rewrite("https://me:token@a.example/team/", "https://a.example/team/")}, ""},
		{map[string]string{own: rewrite("/srv/", "https://c.example/") + strings.Replace(elsewhere, "insteadOf", "pushInsteadOf", 1)}, ""},
	} {
		got := Target{Path: "/srv/app", URL: "https://a.example/team/app.git"}.Redirection("/home/a", func(file string) string { return c.files[file] })
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%q: %q, want %q", c.files, got, c.want)
		}
	}
}
