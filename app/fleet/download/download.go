// Package download fetches one URL with the proxy, credential and TLS settings of apt. The caller verifies the content.
package download

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
)

const (
	maxRedirects = 10
	maxPause     = 30 * time.Second
)

// Serve reads a URL from in and writes its content to out. The URL is not an argument because it can contain a token. Root's
// privileges are dropped after the settings are read and before the first connection.
func Serve(ctx context.Context, in io.Reader, out io.Writer) error {
	address, err := io.ReadAll(in)
	if err != nil {
		return err
	}
	s, err := loadSettings(ctx)
	if err != nil {
		return err
	}
	if err := dropPrivileges(cmp.Or(s.options["apt::sandbox::user"], "_apt")); err != nil {
		return err
	}
	return s.get(ctx, strings.TrimSpace(string(address)), out, time.Second)
}

// permanent is an error that a retry would repeat.
type permanent struct{ error }

// transfer is the state of a download across its attempts.
type transfer struct {
	*settings
	url     *url.URL
	out     io.Writer
	written int64
	// retryAfter is the pause that the server last asked for.
	retryAfter time.Duration
}

// get writes the content of a URL to out. pause is the time before the first retry; it doubles with each one.
func (s *settings) get(ctx context.Context, address string, out io.Writer, pause time.Duration) error {
	u, err := url.Parse(address)
	if err != nil {
		return err
	}
	if u.Scheme != "http" && u.Scheme != "https" {
		return errors.New("only http and https URLs are supported")
	}
	t := transfer{settings: s, url: u, out: out}
	for retries := number(s.options["acquire::retries"], 3); ; retries-- {
		err := t.attempt(ctx)
		if e, ok := err.(*url.Error); ok {
			err = e.Err // the URL of a redirect often contains a token
		}
		if err == nil || retries <= 0 || errors.As(err, new(permanent)) || errors.As(err, new(*tls.CertificateVerificationError)) {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(min(max(pause, t.retryAfter), maxPause)):
			pause = min(2*pause, maxPause)
		}
	}
}

// attempt requests the part of the content that has not been written yet.
func (t *transfer) attempt(ctx context.Context) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	timeout := time.Duration(cmp.Or(number(t.option(t.url, "timeout"), 0), 60)) * time.Second
	idle := time.AfterFunc(timeout, func() { cancel(fmt.Errorf("the server sent nothing for %s", timeout)) })
	defer idle.Stop()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, t.url.String(), nil)
	if err != nil {
		return permanent{err}
	}
	if t.written > 0 {
		req.Header.Set("Range", fmt.Sprintf("bytes=%d-", t.written))
	}
	resp, err := (&http.Client{Transport: t.settings, CheckRedirect: t.checkRedirect}).Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	body := watchedReader{resp.Body, func() { idle.Reset(timeout) }}
	switch {
	case resp.StatusCode == http.StatusOK: // the server may ignore Range
		if _, err := io.CopyN(io.Discard, body, t.written); err != nil {
			return err
		}
	case resp.StatusCode != http.StatusPartialContent || !strings.HasPrefix(resp.Header.Get("Content-Range"), fmt.Sprintf("bytes %d-", t.written)):
		t.retryAfter = time.Duration(number(resp.Header.Get("Retry-After"), 0)) * time.Second
		return statusError(resp)
	}
	n, err := io.Copy(t.out, body)
	t.written += n
	return err
}

func statusError(resp *http.Response) error {
	code, u := resp.StatusCode, resp.Request.URL
	err := fmt.Errorf("%s answered %d %s", u.Host, code, http.StatusText(code))
	switch {
	case code >= 500, code == http.StatusRequestTimeout, code == http.StatusTooManyRequests:
		return err
	case code == http.StatusUnauthorized:
		err = fmt.Errorf("%w; check the entry \"machine %s://%s\" in /etc/apt/auth.conf.d", err, u.Scheme, u.Host)
	}
	return permanent{err}
}

func (s *settings) checkRedirect(req *http.Request, via []*http.Request) error {
	from := via[len(via)-1].URL
	switch {
	case isOff(s.option(from, "allowredirect")):
		return http.ErrUseLastResponse
	case len(via) > maxRedirects:
		return permanent{fmt.Errorf("more than %d redirects", maxRedirects)}
	case req.URL.Scheme != "https" && req.URL.Scheme != from.Scheme:
		return permanent{fmt.Errorf("refused a redirect from %s to %s", from.Scheme, req.URL.Scheme)}
	}
	req.Header.Del("Referer")
	return nil
}

// watchedReader calls progress after each read.
type watchedReader struct {
	io.Reader
	progress func()
}

func (r watchedReader) Read(p []byte) (int, error) {
	defer r.progress()
	return r.Reader.Read(p)
}

func number(text string, fallback int) int {
	if n, err := strconv.Atoi(text); err == nil && n >= 0 {
		return n
	}
	return fallback
}
