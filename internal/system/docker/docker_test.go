package docker_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/system/docker/dockertest"
	"gyrum.ai/internal/util/tool/tooltest"
)

func TestReadKeepsItsFieldsAndNoSecret(t *testing.T) {
	web := dockertest.Service("shop", "web")
	web.Compose.EnvironmentFiles = []string{"/opt/shop/.env", "/etc/default/shop"}
	web.Health = docker.Healthy
	web.HealthCheck = docker.HealthCheck{Interval: time.Second, Timeout: 2 * time.Second, StartPeriod: time.Minute, Retries: 5}
	web.Restarts = 2
	web.Publishes = true
	web.Mounts = []docker.Mount{{Kind: "volume", Name: "shop_data", Source: "/var/lib/x", Destination: "/data", Writable: true}, {Kind: "bind", Source: "/opt/a", Destination: "/etc/a"}}
	web.Ports = []docker.Port{{Host: netip.MustParseAddrPort("0.0.0.0:8080"), Container: 80, Protocol: "tcp"}, {Host: netip.MustParseAddrPort("[::]:8080"), Container: 80, Protocol: "tcp"}}
	job := dockertest.Service("shop", "job")
	job.Compose.OneOff = true
	job.FailedStart = true
	job.Status, job.ExitCode, job.OutOfMemory, job.AutoRemove, job.Finished = docker.Exited, 137, true, true, job.Started.Add(time.Second)
	plain := dockertest.Plain("cache")

	got, err := dockertest.Start(t, web, job, plain).Reader.Read(t.Context())
	want := docker.State{Daemon: docker.Running, PID: os.Getpid(), Containers: []docker.Container{plain, job, web}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Fatalf("got %+v, %v\nwant %+v", got, err, want)
	}
	if strings.Contains(fmt.Sprintf("%+v", got), dockertest.Secret) {
		t.Error("the state has a secret")
	}
	if !reflect.DeepEqual(got.Project("shop"), []docker.Container{web}) || len(got.Project("")) != 0 {
		t.Errorf("the project has %+v", got.Project("shop"))
	}
}

func TestAHostWithoutASocketHasNoDocker(t *testing.T) {
	for _, r := range []docker.Reader{{}, {Root: t.TempDir()}} {
		state, err := r.Read(t.Context())
		if err != nil || state.Daemon != docker.Absent {
			t.Errorf("%+v: %+v, %v", r, state, err)
		}
	}
}

func TestAStoppedDaemonIsNotConnectedTo(t *testing.T) {
	own := strconv.Itoa(os.Getpid())
	for name, files := range map[string]map[string]string{
		"no pid file":                      {},
		"an empty pid file":                {"run/docker.pid": ""},
		"a copy has the host's pid file":   {"run/docker.pid": "2147483647"},
		"another process has the id":       {"run/docker.pid": own, "proc/" + own + "/comm": "nginx\n"},
		"only a proxy is left in the unit": {"sys/fs/cgroup/system.slice/docker.service/cgroup.procs": own + "\n", "proc/" + own + "/comm": "docker-proxy\n"},
	} {
		t.Run(name, func(t *testing.T) {
			daemon := dockertest.Start(t, dockertest.Plain("a"))
			daemon.Stop()
			for file, text := range files {
				write(t, filepath.Join(daemon.Reader.Root, file), text)
			}
			state, err := daemon.Reader.Read(t.Context())
			if err != nil || state.Daemon != docker.Stopped {
				t.Errorf("%+v, %v", state, err)
			}
		})
	}
}

func TestADaemonThatShutsDownIsNotConnectedTo(t *testing.T) {
	daemon := dockertest.Start(t)
	daemon.Stop()
	write(t, daemon.Reader.Root+"/run/docker.pid", strconv.Itoa(os.Getpid()))
	write(t, daemon.Reader.Root+"/run/systemd/system/x", "")
	tooltest.Fake(t, "systemctl", "echo deactivating")
	state, err := daemon.Reader.Read(t.Context())
	if err == nil || state.Daemon != docker.Unknown {
		t.Errorf("%+v, %v", state, err)
	}
}

func TestADaemonWithAnotherPidFileIsFound(t *testing.T) {
	r := dockertest.Start(t, dockertest.Plain("a")).Reader
	write(t, r.Root+"/run/docker.pid", "")
	write(t, r.Root+"/sys/fs/cgroup/system.slice/docker.service/cgroup.procs", fmt.Sprintf("2147483647\n%d\n", os.Getpid()))
	state, err := r.Read(t.Context())
	if err != nil || len(state.Containers) != 1 {
		t.Errorf("%+v, %v", state, err)
	}
}

func write(t *testing.T, file, text string) {
	t.Helper()
	err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte(text), 0o644))
	if err != nil {
		t.Fatal(err)
	}
}

func TestAContainerMayDisappearBetweenTheRequests(t *testing.T) {
	stays := dockertest.Plain("stays")
	daemon := dockertest.Start(t, dockertest.Plain("goes"), stays)
	daemon.Intercept(func(http.ResponseWriter, *http.Request) bool {
		daemon.Set(stays)
		return false
	})
	state, err := daemon.Reader.Read(t.Context())
	if err != nil || !reflect.DeepEqual(state.Containers, []docker.Container{stays}) {
		t.Errorf("%+v, %v", state, err)
	}
}

func TestABadResponseIsUnknown(t *testing.T) {
	const list, one = "/containers/json", "/json"
	for _, c := range []struct {
		path       string
		status     int
		body, want string
	}{
		{list, 500, dockertest.Secret, "status 500"},
		{list, 404, "", "status 404"},
		{list, 200, `[{"Id":"`, "malformed"},
		{list, 200, `[{"Id":"../../images"}]`, "malformed id"},
		{list, 200, strings.Repeat(" ", 33<<20), "larger than 32 MiB"},
		{dockertest.ID("a") + one, 500, dockertest.Secret, "status 500"},
		{dockertest.ID("a") + one, 200, `{}`, "lacks its id"},
	} {
		daemon := dockertest.Start(t, dockertest.Plain("a"))
		daemon.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
			isMeant := strings.HasSuffix(r.URL.Path, c.path)
			if isMeant {
				http.Error(w, c.body, c.status)
			}
			return isMeant
		})
		state, err := daemon.Reader.Read(t.Context())
		if err == nil || state.Daemon != docker.Unknown || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), dockertest.Secret) {
			t.Errorf("want %q, got %+v, %v", c.want, state, err)
		}
	}
}

func TestADaemonThatHangsIsUnknown(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	daemon := dockertest.Start(t)
	daemon.Intercept(func(_ http.ResponseWriter, r *http.Request) bool {
		cancel()
		<-r.Context().Done()
		return true
	})
	state, err := daemon.Reader.Read(ctx)
	if !errors.Is(err, context.Canceled) || state.Daemon != docker.Unknown {
		t.Errorf("%+v, %v", state, err)
	}
}

func BenchmarkReadOfTwentyProjects(b *testing.B) {
	var containers []docker.Container
	for i := range 60 {
		containers = append(containers, dockertest.Service(fmt.Sprint("project", i/3), fmt.Sprint("service", i%3)))
	}
	r := dockertest.Start(b, containers...).Reader
	for b.Loop() {
		state, err := r.Read(b.Context())
		if err != nil || len(state.Containers) != len(containers) {
			b.Fatal(err)
		}
	}
}
