package hostile

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"testing/fstest"
)

// archive is what the download resources unpack.
var archive = func() []byte {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	if err := errors.Join(w.AddFS(fstest.MapFS{"run": {Data: []byte("#!/bin/sh\n"), Mode: 0o755}}), w.Close()); err != nil {
		panic(err)
	}
	return b.Bytes()
}()

var archiveDigest = fmt.Sprintf("%x", sha256.Sum256(archive))

// serveArchive offers the archive on the host's loopback interface.
func (m *attacked) serveArchive() {
	go http.Serve(m.Listen("127.0.0.1:80"), http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(archive) }))
}
