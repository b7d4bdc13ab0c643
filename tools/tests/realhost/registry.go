package realhost

import (
	"archive/tar"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os/exec"
	"path"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync"
)

// RegistryAddress is where a host reaches its Registry. Every image of a test begins with it, so that Docker never asks its default registry.
const RegistryAddress = "127.0.0.1:5000"

// Image is a container image that consists of busybox.
type Image struct {
	// Script is the shell script that the container runs.
	Script string
	// HealthCheck is a shell command that Docker runs every second, or "".
	HealthCheck string
	// Volumes are the paths of its VOLUME instructions.
	Volumes []string
	// Layer, if set, is a tar file with further files.
	Layer []byte
}

// Serving returns a script that serves the container's files on port 80, with text as the start page. It ends at once when it is stopped.
func Serving(text string) string {
	return "trap 'exit 0' TERM; echo " + text + " >/index.html; httpd -f -h / & wait $!"
}

// standardImages are in every registry.
var standardImages = map[string]Image{
	"web:1":         {Script: Serving("1")},
	"web:2":         {Script: Serving("2")},
	"web:3":         {Script: Serving("3")},
	"web:healthy":   {Script: Serving("healthy"), HealthCheck: "true"},
	"web:unhealthy": {Script: Serving("unhealthy"), HealthCheck: "false"},
	"web:crash":     {Script: "echo crash >/index.html; httpd -h /; sleep 3; echo 'fatal: cannot read the settings' >&2; exit 1"},
	"db:1":          {Script: Serving("db1")},
	"db:2":          {Script: Serving("db2")},
	"job:done":      {Script: "echo migrated"},
	"job:failed":    {Script: "echo 'the migration failed' >&2; exit 1"},
}

// Registry offers images to the hosts that have it in their Options. The test's process serves it, so it costs a host nothing, works before
// Docker is installed, and is no part of what a host has. Docker can pull from it, but not push.
type Registry struct {
	t     T
	layer []byte
	mu    sync.Mutex
	// content has the manifests by NAME:TAG and by digest, and the blobs by digest.
	content map[string][]byte
}

// NewRegistry returns a registry with the standard images.
func NewRegistry(t T) *Registry {
	t.Helper()
	layer, err := busyboxLayer(context.Background())
	if err != nil {
		t.Fatalf("make the layer of the images: %v", err)
	}
	r := &Registry{t: t, layer: layer, content: map[string][]byte{}}
	for name, image := range standardImages {
		r.Push(name, image)
	}
	return r
}

// busyboxLayer returns a tar file with Debian's static busybox. Its shell finds the other applets by itself.
func busyboxLayer(ctx context.Context) ([]byte, error) {
	root, err := Library().Build(ctx)
	if err != nil {
		return nil, err
	}
	const extract = `dpkg-deb --fsys-tarfile "$1"/busybox-static_*.deb | tar -xO --wildcards '*/bin/busybox'`
	busybox, err := exec.CommandContext(ctx, "sh", "-c", extract, "extract", filepath.Join(root, repoDir)).Output()
	if err != nil {
		return nil, fmt.Errorf("extract busybox: %w", err)
	}
	var layer bytes.Buffer
	w := tar.NewWriter(&layer)
	err = w.WriteHeader(&tar.Header{Name: "bin/busybox", Mode: 0o755, Size: int64(len(busybox))})
	if err != nil {
		return nil, err
	}
	_, err = w.Write(busybox)
	for _, applet := range strings.Fields("sh cat cp echo false httpd ls sleep true wget") {
		err = errors.Join(err, w.WriteHeader(&tar.Header{Name: "bin/" + applet, Typeflag: tar.TypeSymlink, Linkname: "busybox"}))
	}
	err = errors.Join(err, w.Close())
	return layer.Bytes(), err
}

// The documents of an image, as the OCI image specification defines them. The health check is Docker's extension.
type (
	descriptor struct {
		MediaType string `json:"mediaType"`
		Digest    string `json:"digest"`
		Size      int    `json:"size"`
	}
	imageManifest struct {
		SchemaVersion int          `json:"schemaVersion"`
		MediaType     string       `json:"mediaType"`
		Config        descriptor   `json:"config"`
		Layers        []descriptor `json:"layers"`
	}
	imageConfig struct {
		OS           string `json:"os"`
		Architecture string `json:"architecture"`
		Config       struct {
			Cmd         []string
			Healthcheck *healthCheck        `json:",omitempty"`
			Volumes     map[string]struct{} `json:",omitempty"`
		} `json:"config"`
		RootFS struct {
			Type    string   `json:"type"`
			DiffIDs []string `json:"diff_ids"`
		} `json:"rootfs"`
	}
	healthCheck struct {
		Test []string
		// Interval is in nanoseconds.
		Interval int64
	}
)

const manifestType = "application/vnd.oci.image.manifest.v1+json"

// Push adds an image under a name such as web:4, or moves that tag.
func (r *Registry) Push(name string, image Image) {
	r.t.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	config := imageConfig{OS: "linux", Architecture: runtime.GOARCH}
	config.Config.Cmd = []string{"/bin/sh", "-c", image.Script}
	if image.HealthCheck != "" {
		config.Config.Healthcheck = &healthCheck{Test: []string{"CMD-SHELL", image.HealthCheck}, Interval: 1e9}
	}
	config.Config.Volumes = map[string]struct{}{}
	for _, volume := range image.Volumes {
		config.Config.Volumes[volume] = struct{}{}
	}
	config.RootFS.Type = "layers"
	var layers []descriptor
	for _, content := range [][]byte{r.layer, image.Layer} {
		if content != nil {
			layer := r.store("application/vnd.oci.image.layer.v1.tar", content)
			layers = append(layers, layer)
			config.RootFS.DiffIDs = append(config.RootFS.DiffIDs, layer.Digest)
		}
	}
	manifest := r.encode(imageManifest{
		SchemaVersion: 2,
		MediaType:     manifestType,
		Config:        r.store("application/vnd.oci.image.config.v1+json", r.encode(config)),
		Layers:        layers,
	})
	r.store(manifestType, manifest)
	r.content[name] = manifest
}

// Withdraw deletes a tag. Its image can still be pulled by its digest.
func (r *Registry) Withdraw(name string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.content, name)
}

func (r *Registry) encode(document any) []byte {
	raw, err := json.Marshal(document)
	if err != nil {
		r.t.Fatal(err)
	}
	return raw
}

func (r *Registry) store(mediaType string, content []byte) descriptor {
	stored := descriptor{MediaType: mediaType, Digest: contentDigest(content), Size: len(content)}
	r.content[stored.Digest] = content
	return stored
}

func contentDigest(content []byte) string { return fmt.Sprintf("sha256:%x", sha256.Sum256(content)) }

// ServeHTTP answers the requests of a pull: /v2/, /v2/NAME/manifests/REFERENCE and /v2/NAME/blobs/DIGEST.
func (r *Registry) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	w.Header().Set("Docker-Distribution-API-Version", "registry/2.0")
	if request.URL.Path == "/v2/" {
		return
	}
	dir, key := path.Split(strings.TrimPrefix(request.URL.Path, "/v2/"))
	name, isManifest := strings.CutSuffix(dir, "/manifests/")
	if !strings.HasPrefix(key, "sha256:") {
		key = name + ":" + key
	}
	r.mu.Lock()
	content, isKnown := r.content[key]
	r.mu.Unlock()
	if !isKnown {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusNotFound)
		fmt.Fprint(w, `{"errors": [{"code": "MANIFEST_UNKNOWN", "message": "manifest unknown"}]}`)
		return
	}
	if isManifest {
		w.Header().Set("Content-Type", manifestType)
	}
	w.Header().Set("Docker-Content-Digest", contentDigest(content))
	w.Header().Set("Content-Length", strconv.Itoa(len(content)))
	_, _ = w.Write(content) // Docker reports an incomplete download
}
