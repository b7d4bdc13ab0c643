package health

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"time"
)

const (
	maxResponse = 1 << 20
	// drainTime is how long the body is read. Closing a socket with unread data resets the connection, which services log as an error.
	drainTime = 100 * time.Millisecond
)

var errNotHTTP = errors.New("the answer is not a complete HTTP response")

// get requests a URL and requires a status, or any 2xx for 0. net/http would add to the start-up time of every check.
func (p Prober) get(ctx context.Context, raw string, want int, owners []string) error {
	u, addresses, port, err := parseURL(raw)
	if err != nil {
		return err
	}
	conn, err := p.connect(ctx, addresses, port, owners)
	if err != nil {
		return err
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(answerTime))
	defer context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Now()) })()
	const request = "GET %s HTTP/1.1\r\nHost: %s\r\nUser-Agent: gyrum\r\nAccept: */*\r\nConnection: close\r\n\r\n"
	if _, err := fmt.Fprintf(conn, request, u.RequestURI(), u.Host); err != nil {
		return err
	}
	response := io.LimitReader(conn, maxResponse)
	status, err := readStatus(response)
	if err != nil {
		return err
	}
	_ = conn.SetDeadline(time.Now().Add(drainTime))
	_, _ = io.Copy(io.Discard, response)
	isDefaultSuccess := want == 0 && status/100 == 2
	if status == want || isDefaultSuccess {
		return nil
	}
	return WrongStatus{Got: status, Want: want}
}

// WrongStatus is the error for an answer with another status than the probe expects.
type WrongStatus struct{ Got, Want int }

func (w WrongStatus) Error() string {
	switch {
	case w.Want != 0:
		return fmt.Sprintf("status %d, expected %d", w.Got, w.Want)
	case w.Got/100 == 3:
		return fmt.Sprintf("status %d; redirects are not followed, so expect it with status, or give the final URL",
			w.Got)
	}
	return fmt.Sprintf("status %d", w.Got)
}

// parseURL returns the addresses and the port of a URL.
func parseURL(raw string) (*url.URL, []netip.Addr, uint16, error) {
	u, err := url.Parse(raw)
	if err != nil || u.Scheme != "http" || u.User != nil {
		return nil, nil, 0, errors.New("not an http:// URL without credentials")
	}
	port, err := strconv.ParseUint(cmp.Or(u.Port(), "80"), 10, 16)
	if err != nil || port == 0 {
		return nil, nil, 0, errors.New("the port is not between 1 and 65535")
	}
	addresses, err := parseHost(u.Hostname())
	return u, addresses, uint16(port), err
}

// readStatus reads up to the end of the final response's header and returns its status code.
func readStatus(r io.Reader) (status int, err error) {
	for lines := bufio.NewReader(r); ; {
		line, err := lines.ReadString('\n')
		switch line = strings.TrimRight(line, "\r\n"); {
		case err == io.EOF:
			return 0, errNotHTTP
		case err != nil:
			return 0, err
		case status == 0:
			version, rest, _ := strings.Cut(line, " ")
			code, _, _ := strings.Cut(rest, " ")
			if status, _ = strconv.Atoi(code); !strings.HasPrefix(version, "HTTP/1.") || len(code) != 3 || status < 100 {
				return 0, errNotHTTP
			}
		case line == "" && status >= 200:
			return status, nil
		case line == "":
			status = 0 // an interim response, such as 103
		}
	}
}
