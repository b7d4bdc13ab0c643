package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// catalogs measures how long it takes to check large catalogs.
func (s *session) catalogs(gyrum string, rounds int) {
	gyrum, err := filepath.Abs(gyrum)
	if err != nil {
		s.Fatal(err)
	}
	dir := s.TempDir()
	cue := filepath.Join(dir, "cue")
	if text, err := exec.Command("go", "build", "-C", "tools", "-o", cue, "cuelang.org/go/cmd/cue").CombinedOutput(); err != nil {
		s.Fatalf("build cue: %v\n%s", err, text)
	}
	for _, size := range []struct{ roles, hosts int }{{1000, 200}, {5000, 1000}} {
		root := filepath.Join(dir, fmt.Sprint(size.roles))
		if err := writeCatalog(root, size.roles, size.hosts); err != nil {
			s.Fatal(err)
		}
		if text, err := exec.Command(gyrum, "init", "--host", "h0", root).CombinedOutput(); err != nil {
			s.Fatalf("gyrum init: %v\n%s", err, text)
		}
		figures, err := measure(jobs{Rounds: rounds, Jobs: []job{
			{Name: "gyrum validate", Dir: root, Command: []string{gyrum, "validate"}},
			{Name: "gyrum lint", Dir: root, Command: []string{gyrum, "lint"}},
			{Name: "cue vet -c .", Dir: root, Command: []string{cue, "vet", "-c", "."}},
		}})
		if err != nil {
			s.Fatal(err)
		}
		for _, f := range figures {
			fmt.Printf("%d roles, %d hosts: %s: %.2f s, %.2f s of CPU time, %d MiB\n", size.roles, size.hosts, f.Name, f.Wall.Seconds(), f.Computing.Seconds(), f.Peak>>20)
		}
	}
}

// writeCatalog writes a catalog for the measurement. A role has six resources. Of every ten roles, the first one has a
// source file and the other nine require it, one owns a path that roles of other hosts own too, and one brings a unit
// with its file. Each host has ten roles.
func writeCatalog(root string, roles, hosts int) error {
	write := func(name, text string) error {
		full := filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(full), 0o755); err != nil {
			return err
		}
		return os.WriteFile(full, []byte(text), 0o644)
	}
	var names []string
	for i := range roles {
		name := fmt.Sprintf("r%d", i)
		names = append(names, name)
		requires, more := "", ""
		switch i % 10 {
		case 5:
			more = fmt.Sprintf(shared, i)
		case 6:
			more = fmt.Sprintf(unit, i)
		}
		if i%10 > 0 {
			requires = fmt.Sprintf("r%d", i-i%10)
		} else {
			more = fmt.Sprintf("\n  - type: file\n    path: /usr/local/share/s%d\n    source: sub/data\n", i)
			if err := write(fmt.Sprintf("host-roles/%s/files/sub/data", name), strings.Repeat("a line\n", 100)); err != nil {
				return err
			}
		}
		if err := write("host-roles/"+name+".yaml", fmt.Sprintf(manifest, i, requires)+more); err != nil {
			return err
		}
	}
	for h := range hosts {
		from := h * 10 % (roles - roles%10)
		text := fmt.Sprintf("name: h%d\ndescription: made to be measured\nroles: [%s]\n", h, strings.Join(names[from:from+10], ", "))
		if err := write(fmt.Sprintf("hosts/h%d.yaml", h), text); err != nil {
			return err
		}
	}
	return nil
}

// manifest is a role. Its parameters are a number and the role that it requires.
const manifest = `role: r%[1]d
version: 1
description: |
  Made to be measured: a daemon with its configuration, as most roles are.
requires: [%[2]s]
resources:
  # From Debian.
  - type: package
    name: daemon%[1]d

  - type: directory
    path: /etc/daemon%[1]d
    mode: "0750"

  - type: file
    path: /etc/daemon%[1]d/daemon.conf
    content: |
      listen = 127.0.0.1:%[1]d
      workers = 4
      log = /var/log/daemon%[1]d.log
    mode: "0640"
    group: adm

  - type: env
    path: /etc/default/daemon%[1]d
    vars:
      WORKERS: "4"
      LEVEL: info
      API_TOKEN: {secret_ref: "file:/etc/gyrum/secrets/daemon"}

  - type: command
    id: command:key-%[1]d
    run: [/usr/bin/daemon-keygen, --out, /etc/daemon%[1]d/key]
    creates: /etc/daemon%[1]d/key

  - type: systemd_unit
    name: daemon%[1]d.service
    state: started
    enabled: true
    restart_on: ["file:/etc/daemon%[1]d/daemon.conf", "env:/etc/default/daemon%[1]d"]
`

// shared are resources that one role of each host declares. The parameter is a number.
const shared = `
  - type: package
    name: shared

  - type: file
    path: /etc/shared.conf
    content: "%[1]d"

  - type: line
    path: /etc/hosts
    key: shared
    line: 192.0.2.1 shared
`

// unit is a unit with its file. The parameter is a number.
const unit = `
  - type: file
    path: /etc/systemd/system/own%[1]d.service
    content: |
      [Service]
      ExecStart=/usr/bin/own%[1]d

  - type: systemd_unit
    name: own%[1]d.service
    unit_file: /etc/systemd/system/own%[1]d.service
    state: started
`
