package remote

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestRetriesRespectRateLimits(t *testing.T) {
	for _, c := range []struct {
		failure error
		request Kind
		// seconds are the times of the attempts.
		seconds []int
	}{
		{nil, Ping, []int{0}},
		{&SSHError{Kind: Denied}, Ping, []int{0}},
		{&SSHError{Kind: Denied}, Await, []int{0}},
		{&SSHError{Kind: TooManyKeys}, Ping, []int{0}},
		{&SSHError{Kind: KeyUnverified}, Ping, []int{0}},
		{&SSHError{Kind: AccountRefused}, Ping, []int{0}},
		{errors.New("sudo rejected the password"), Ping, []int{0}},
		{&SSHError{Kind: AccountRefused}, Await, []int{0, 1, 4, 35}},
		{&SSHError{Kind: PortClosed}, Ping, []int{0, 1, 4, 35}},
		{&SSHError{Kind: Dropped}, Ping, []int{0, 1, 4, 35}},
		{fmt.Errorf("%w; %w", &SSHError{Kind: NoAnswer}, errDetached), Ping, []int{0, 1, 4, 35}},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			var seconds []int
			_, err := retry(t.Context(), 10*time.Second, c.request, func(string) {}, func() (*Reply, error) {
				seconds = append(seconds, int(time.Since(began).Seconds()))
				return nil, c.failure
			})
			if err != c.failure || !slices.Equal(seconds, c.seconds) {
				t.Errorf("%s, %#v: attempts at %v, and %v", c.request, c.failure, seconds, err)
			}
		})
	}
}

func TestNewDestinations(t *testing.T) {
	for _, c := range []struct {
		old  string
		port int
		want string
	}{
		{"root@web", 0, "ops@web"},
		{"web", 2222, "ssh://ops@web:2222"},
		{"ssh://me@corp@web:22", 2222, "ssh://ops@web:2222"},
		{"root@2001:db8::1", 0, "ops@2001:db8::1"},
		{"root@2001:db8::1", 2222, ""},
	} {
		if got := WithPort(WithUser(c.old, "ops"), c.port); got != c.want {
			t.Errorf("%s, port %d: got %q", c.old, c.port, got)
		}
	}
}

func TestFramesEndBeforeTheNextInput(t *testing.T) {
	var wire, got bytes.Buffer
	data := strings.Repeat("x", 100<<10)
	sendFrames(&wire, strings.NewReader(data))
	wire.WriteString("next")
	if err := receiveFrames(&got, &wire); err != nil || got.String() != data || wire.String() != "next" {
		t.Errorf("got %d bytes, and %d are left: %v", got.Len(), wire.Len(), err)
	}
}
