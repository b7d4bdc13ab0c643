// Package dockertest is a fake Docker daemon on a temporary socket.
//
//	daemon := dockertest.Start(t, dockertest.Service("shop", "web"))
//	state, err := daemon.Reader.Read(ctx)
package dockertest

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"gyrum.ai/internal/system/docker"
)

// Secret is in each container's environment, command, foreign labels and health log. It must appear in nothing that gyrum keeps.
const Secret = "secret-of-a-container"

// Daemon serves the requests of package docker, and fails the test at any other.
type Daemon struct {
	// Reader reads this daemon.
	Reader docker.Reader

	t          testing.TB
	mutex      sync.Mutex
	containers []docker.Container
	// shared has the volumes and the networks by the paths of their requests.
	shared    map[string]docker.Shared
	isStopped bool
	intercept func(http.ResponseWriter, *http.Request) bool
}

// ID returns a container id that depends only on the seed.
func ID(seed string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(seed))) }

// Service returns a container of a project in /opt that has been running for an hour.
func Service(project, service string) docker.Container {
	c := Plain(project + "-" + service + "-1")
	dir := "/opt/" + project
	c.Compose = docker.Compose{Project: project, Service: service, Number: 1, WorkingDir: dir, ConfigFiles: []string{dir + "/compose.yaml"}}
	return c
}

// Plain returns a container outside any project that has been running for an hour.
func Plain(name string) docker.Container {
	started := time.Now().Add(-time.Hour).UTC().Round(0)
	return docker.Container{ID: ID(name), Name: name, Image: "127.0.0.1:5000/app:1", ImageID: "sha256:" + ID("app:1"),
		Status: docker.Up, RestartPolicy: "unless-stopped", Created: started, Started: started}
}

// Start starts a daemon that ends with the test.
func Start(t testing.TB, containers ...docker.Container) *Daemon {
	t.Helper()
	root, err := os.MkdirTemp("", "docker") // t.TempDir may be too long for the path of a socket
	d := &Daemon{Reader: docker.Reader{Root: root}, t: t, containers: containers, shared: map[string]docker.Shared{}}
	d.must(err)
	t.Cleanup(func() { d.must(os.RemoveAll(root)) })
	d.write(fmt.Sprintf("proc/%d/comm", os.Getpid()), "dockerd\n")
	d.write("run/docker.pid", strconv.Itoa(os.Getpid()))
	listener, err := net.Listen("unix", filepath.Join(root, docker.Socket))
	d.must(err)
	server := &http.Server{Handler: http.HandlerFunc(d.serve), ConnState: d.noteConnection}
	go server.Serve(listener)
	t.Cleanup(func() { d.must(server.Close()) })
	return d
}

// Set replaces the containers.
func (d *Daemon) Set(containers ...docker.Container) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	d.containers = containers
}

// SetShared creates or replaces a volume or a network.
func (d *Daemon) SetShared(kind, name string, shared docker.Shared) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	d.shared["/"+kind+"s/"+name] = shared
}

// Stop ends the daemon's process and leaves its socket, as systemctl stop does. A connection then fails the test.
func (d *Daemon) Stop() {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	d.isStopped = true
	d.must(os.Remove(filepath.Join(d.Reader.Root, "run/docker.pid")))
}

// Intercept passes each request to a function first, which returns true if it has responded.
func (d *Daemon) Intercept(intercept func(http.ResponseWriter, *http.Request) bool) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	d.intercept = intercept
}

func (d *Daemon) must(err error) {
	d.t.Helper()
	if err != nil {
		d.t.Fatal(err)
	}
}

func (d *Daemon) write(name, text string) {
	file := filepath.Join(d.Reader.Root, name)
	d.must(os.MkdirAll(filepath.Dir(file), 0o755))
	d.must(os.WriteFile(file, []byte(text), 0o644))
}

func (d *Daemon) noteConnection(_ net.Conn, state http.ConnState) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	if d.isStopped && state == http.StateNew {
		d.t.Error("a connection has started the stopped daemon")
	}
}

func (d *Daemon) serve(w http.ResponseWriter, r *http.Request) {
	d.mutex.Lock()
	containers, intercept := d.containers, d.intercept
	shared, isShared := d.shared[r.RequestURI]
	d.mutex.Unlock()
	if intercept != nil && intercept(w, r) {
		return
	}
	request := r.Method + " " + r.RequestURI
	id := strings.TrimSuffix(strings.TrimPrefix(request, "GET /containers/"), "/json")
	i := slices.IndexFunc(containers, func(c docker.Container) bool { return c.ID == id })
	switch {
	case request == "GET /containers/json?all=1":
		list := []object{}
		for _, c := range containers {
			list = append(list, object{"Id": c.ID, "Command": Secret, "Labels": labels(c.Compose)})
		}
		d.respond(w, list)
	case i >= 0:
		d.respond(w, describe(containers[i]))
	case isShared:
		d.respond(w, shared)
	case len(id) == len(ID("")), strings.HasPrefix(request, "GET /volumes/"), strings.HasPrefix(request, "GET /networks/"):
		http.NotFound(w, r)
	default:
		d.t.Errorf("the daemon has received %s", request)
	}
}

func (d *Daemon) respond(w http.ResponseWriter, value any) {
	err := json.NewEncoder(w).Encode(value)
	if err != nil {
		panic(http.ErrAbortHandler) // the client has left
	}
}

// object is a JSON object with the daemon's spelling of its keys.
type object = map[string]any

func describe(c docker.Container) object {
	state := object{"Status": c.Status, "ExitCode": c.ExitCode, "OOMKilled": c.OutOfMemory, "StartedAt": c.Started, "FinishedAt": c.Finished}
	state["Pid"] = c.PID
	config := object{"Image": c.Image, "Labels": labels(c.Compose), "Env": []string{"PASSWORD=" + Secret}, "Cmd": []string{Secret}}
	if c.Health != "" {
		h := c.HealthCheck
		state["Health"] = object{"Status": c.Health, "Log": []object{{"Output": Secret}}}
		config["Healthcheck"] = object{"Test": []string{"CMD", Secret}, "Interval": h.Interval, "Timeout": h.Timeout, "StartPeriod": h.StartPeriod, "Retries": h.Retries}
	}
	if c.FailedStart {
		state["Error"] = "cannot execute " + Secret
	}
	bindings := object{}
	if c.Publishes {
		bindings["80/tcp"] = []object{{"HostIp": "", "HostPort": ""}}
	}
	var mounts []object
	for _, m := range c.Mounts {
		mounts = append(mounts, object{"Type": m.Kind, "Name": m.Name, "Source": m.Source, "Destination": m.Destination, "RW": m.Writable})
	}
	ports := map[string][]object{"9/tcp": nil}
	for _, p := range c.Ports {
		inside := fmt.Sprintf("%d/%s", p.Container, p.Protocol)
		ports[inside] = append(ports[inside], object{"HostIp": p.Host.Addr(), "HostPort": strconv.Itoa(int(p.Host.Port()))})
	}
	networks := object{}
	for _, name := range c.Networks {
		networks[name] = object{"Aliases": []string{c.Name}}
	}
	mode := "default"
	if c.NetworkOf != "" {
		mode = "container:" + c.NetworkOf
	}
	return object{"Id": c.ID, "Name": "/" + c.Name, "Image": c.ImageID, "Created": c.Created, "RestartCount": c.Restarts, "Args": []string{Secret},
		"State": state, "Config": config, "Mounts": mounts, "NetworkSettings": object{"Ports": ports, "Networks": networks},
		"HostConfig": object{"AutoRemove": c.AutoRemove, "NetworkMode": mode, "PortBindings": bindings, "RestartPolicy": object{"Name": c.RestartPolicy}}}
}

func labels(c docker.Compose) object {
	all := object{"proxy.basicauth": Secret}
	if c.Project == "" {
		return all
	}
	const prefix = "com.docker.compose."
	all[prefix+"project"] = c.Project
	all[prefix+"service"] = c.Service
	all[prefix+"container-number"] = strconv.Itoa(c.Number)
	all[prefix+"oneoff"] = "False"
	if c.OneOff {
		all[prefix+"oneoff"] = "True"
	}
	all[prefix+"config-hash"] = c.ConfigHash
	all[prefix+"project.working_dir"] = c.WorkingDir
	all[prefix+"project.config_files"] = strings.Join(c.ConfigFiles, ",")
	all[prefix+"project.environment_file"] = strings.Join(c.EnvironmentFiles, ",")
	return all
}
