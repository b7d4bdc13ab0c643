//go:build linux

package starter

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

func TestABackupFailsLastForAContainerWithoutDumps(t *testing.T) {
	const advice = `of: shop_db_1. Follow "Back up a Compose project"`
	for name, c := range map[string]struct{ program, dumped, accepted, dockerPS, want string }{
		"PostgreSQL":             {program: "postgres", want: advice},
		"MariaDB":                {program: "mariadbd", want: advice},
		"only a client":          {program: "mariadb"},
		"an exporter":            {program: "postgres_export"},
		"with dumps":             {program: "postgres", dumped: "container-shop_db_1"},
		"by a later Compose":     {program: "postgres", dumped: "container-shop-db-1"},
		"the host's dumps":       {program: "postgres", dumped: "postgresql", want: advice},
		"an accepted loss":       {program: "postgres", accepted: "shop_db_1"},
		"Docker does not answer": {dockerPS: "exit 1", want: "Docker does not answer"},
	} {
		t.Run(name, func(t *testing.T) {
			h := newBackupHost(t, "[]")
			h.withDatabases()
			h.put("docker.sock", "")
			h.put("docker.ps", "echo shop_web_1; echo shop_db_1; "+c.dockerPS)
			h.put("docker.top", `echo '1 tini'; [ "$2" != shop_db_1 ] || echo '7 `+c.program+"'")
			h.backsUpAndJudgesDumps(c.dumped, c.accepted, c.want)
		})
	}
}

func TestABackupIgnoresADockerThatIsNotRoots(t *testing.T) {
	h := newBackupHost(t, "[]")
	h.put("docker.ps", "exit 1")
	h.succeeds("run")
}

func TestARestoreDoesNotMixTheFilesOfADatabase(t *testing.T) {
	const directory = "data/it's db"
	for name, c := range map[string]struct {
		mark, newer, options string
		isRefused            bool
	}{
		"PostgreSQL":          {"postmaster.opts", directory + "/base/1_vm", "", true},
		"MariaDB":             {"ibdata1", directory + "/.later", "--include $DIR/data", true},
		"below a target":      {"ibdata1", "t$DIR/" + directory + "/later", "--target $DIR/t", true},
		"no further file":     {"postmaster.opts", directory + "/base/1", "", false},
		"a file beside it":    {"postmaster.opts", "data/upload", "", false},
		"an empty target":     {"postmaster.opts", directory + "/base/1_vm", "--target $DIR/t", false},
		"SQLite":              {"app.db", directory + "/later", "", false},
		"a single file":       {"postmaster.opts", directory + "/base/1_vm", "--include 1", false},
		"only the named mark": {"ibdata1", directory + "/later", "--include $MARK", false},
	} {
		t.Run(name, func(t *testing.T) {
			h := newBackupHost(t, oldSnapshots)
			mark := directory + "/" + c.mark
			names := strings.NewReplacer("$DIR", h.dir, "$MARK", h.dir+"/"+mark)
			newer := names.Replace(c.newer)
			for _, file := range []string{mark, directory + "/base/1", newer} {
				h.put(file, "newer")
			}
			h.hasSnapshot("", savedFile(directory+"/base/1"), savedFile(mark))
			h.put("restic.restore", `for to in "" $DIR/t; do
				mkdir -p "$to$DIR/`+directory+`/base"; touch "$to$DIR/`+directory+`/base/1" "$to$DIR/`+mark+`"
			done`)
			args := []string{"restore", "latest"}
			for _, word := range strings.Fields(c.options) {
				args = append(args, names.Replace(word))
			}

			output, err := h.run(args...)
			if (err != nil) != c.isRefused || h.hasCalled("restore") == c.isRefused {
				t.Fatalf("%v: %s", err, output)
			}
			if !c.isRefused {
				return
			}

			if h.read(newer) != "newer" {
				t.Fatal("the refusal has changed a file")
			}
			move := regexp.MustCompile(`run: (mkdir .*)`).FindStringSubmatch(output)
			if move == nil || exec.Command("bash", "-c", move[1]).Run() != nil || h.has(newer) {
				t.Fatalf("the advice does not work: %s", output)
			}
			h.succeeds(args...)
		})
	}
}

// backsUpAndJudgesDumps asserts that a backup does its work, and then fails with want, if any.
func (h backupHost) backsUpAndJudgesDumps(dumped, accepted, want string) {
	h.t.Helper()
	h.put("settings", h.read("settings")+"accept_no_dumps=("+accepted+")\n")
	if dumped != "" {
		h.link("etc/backup-dumps/"+dumped+"-backup.service", "dumps")
	}

	if want == "" {
		h.succeeds("run")
	} else {
		h.refuses(want, "run")
	}
	if !strings.Contains(h.calls("restic backup"), " --tag=gyrum,") || !h.hasCalled("forget") {
		h.t.Errorf("the backup has not done its usual work:\n%s", h.calls("restic"))
	}
}
