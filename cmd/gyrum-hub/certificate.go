package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"gyrum.ai/app/protocol/message"
)

// shownCertificate is the certificate for browsers. err says why the files on disk have not replaced it.
type shownCertificate struct {
	tls.Certificate
	err error
}

// browserCertificate returns the configured certificate, or a self-signed one.
func (h *hub) browserCertificate() (tls.Certificate, error) {
	if h.Certificate == "" {
		return h.keys.BrowserCertificate(h.Address)
	}
	pair, err := tls.LoadX509KeyPair(h.Certificate, h.Key)
	setting := "certificate"
	if file, is := errors.AsType[*os.PathError](err); is && file.Path != h.Certificate {
		setting = "key"
	}
	switch {
	case errors.Is(err, os.ErrPermission):
		err = fmt.Errorf("%w; the hub's user must be able to read certificate and key, for example with group gyrum-hub and mode 0640", err)
	case err != nil:
		err = fmt.Errorf("%s with key %s: %w", h.Certificate, h.Key, err)
	}
	return pair, h.at(err, setting)
}

// reloadCertificate follows the certificate files. A renewal replaces them one by one, so a pair that does not load changes nothing.
func (h *hub) reloadCertificate(ctx context.Context) {
	for h.Certificate != "" {
		select {
		case <-ctx.Done():
			return
		case <-time.After(look):
		}
		old := h.shown.Load()
		pair, err := h.browserCertificate()
		if err != nil {
			if pair = old.Certificate; old.err == nil {
				say("keeping the previous certificate: " + err.Error())
			}
		} else if !slices.EqualFunc(pair.Certificate, old.Certificate.Certificate, bytes.Equal) {
			say("reloaded the certificate " + h.Certificate)
		}
		h.shown.Store(&shownCertificate{pair, err})
	}
}

// tlsConfig shows the hub's own key to clients that pin it, and the certificate for browsers to all others.
func (h *hub) tlsConfig() *tls.Config {
	return &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
		if hello.ServerName == message.HubName {
			return &h.own, nil
		}
		return &h.shown.Load().Certificate, nil
	}}
}
