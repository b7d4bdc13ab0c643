package broker_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/jwt/v2"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nkeys"

	"gyrum.ai/app/hub/broker"
	"gyrum.ai/app/hub/keys"
	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/internal/util/poll"
)

// both runs a test with the server in the hub's process, and with one that others run.
func both(t *testing.T, test func(t *testing.T, k *keys.Keys, b *broker.Broker, url string)) {
	t.Run("embedded", func(t *testing.T) {
		k, dir := newKeys(t)
		b, err := broker.Start(broker.Config{Keys: k, Dir: dir, Listen: "127.0.0.1:0", MaxDisk: 1 << 30})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(b.Close)
		test(t, k, b, "nats://"+b.Address())
	})
	t.Run("external", func(t *testing.T) {
		k, _ := newKeys(t)
		url := external(t, k, nil)
		test(t, k, connectHub(t, k, url), url)
	})
}

func newKeys(t *testing.T) (*keys.Keys, string) {
	t.Helper()
	dir := t.TempDir()
	k, err := keys.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	return k, dir
}

// connect connects as a host. The channel gets what the server refuses.
func connect(t *testing.T, url, credentials string, key nkeys.KeyPair, host string) (*nats.Conn, chan error, error) {
	t.Helper()
	refused := make(chan error, 100)
	conn, err := nats.Connect(url, nats.UserJWT(func() (string, error) { return credentials, nil }, key.Sign), nats.CustomInboxPrefix(message.Inbox(host)),
		nats.ErrorHandler(func(_ *nats.Conn, _ *nats.Subscription, err error) { refused <- err }), nats.NoReconnect())
	if err == nil {
		t.Cleanup(conn.Close)
	}
	return conn, refused, err
}

func host(t *testing.T, k *keys.Keys, url, name string) (*nats.Conn, chan error, string) {
	t.Helper()
	key, err := nkeys.CreateUser()
	if err != nil {
		t.Fatal(err)
	}
	public, _ := key.PublicKey()
	credentials, _, err := k.Credentials(name, public, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	conn, refused, err := connect(t, url, credentials, key, name)
	if err != nil {
		t.Fatal(err)
	}
	return conn, refused, public
}

// A host that was broken into must not be able to do more than report its own lies.
func TestWhatAHostMayDo(t *testing.T) {
	both(t, func(t *testing.T, k *keys.Keys, b *broker.Broker, url string) {
		if _, err := store.Open(t.Context(), b.Conn, store.Limits{Disk: 100 << 20, Copies: 1}); err != nil {
			t.Fatal(err)
		}
		conn, refused, _ := host(t, k, url, "web-1")
		publish := func(subject string) func() error { return func() error { return conn.Publish(subject, []byte("{}")) } }
		subscribe := func(subject string) func() error {
			return func() error { _, err := conn.Subscribe(subject, func(*nats.Msg) {}); return err }
		}
		for _, tt := range []struct {
			name string
			may  bool
			do   func() error
		}{
			{"report", true, publish(message.ReportPrefix + "web-1")},
			{"send a heartbeat", true, publish(message.BeatPrefix + "web-1")},
			{"read its part of the catalog", true, publish(message.DesiredSubject("web-1"))},
			{"read approvals", true, publish(message.ApprovalSubject)},
			{"hear that somebody wants a check", true, subscribe(message.CheckPrefix + "web-1")},
			{"get answers", true, subscribe(message.Inbox("web-1") + ".x")},

			{"report for another host", false, publish(message.ReportPrefix + "web-2")},
			{"be alive for another host", false, publish(message.BeatPrefix + "web-2")},
			{"read another host's part of the catalog", false, publish(message.DesiredSubject("web-2"))},
			{"write its own part of the catalog", false, publish("$KV." + message.Desired + ".web-1")},
			{"write approvals", false, publish("$KV." + message.Approvals + ".x")},
			{"write files of a release", false, publish("$KV." + message.Files + ".x")},
			{"register hosts", false, publish("$KV." + message.Hosts + ".x")},
			{"ask other hosts for a check", false, publish(message.CheckAll)},
			{"write events", false, publish(message.EventPrefix + "x")},
			{"answer another host", false, publish(message.Inbox("web-2") + ".x")},
			{"delete a stream", false, publish("$JS.API.STREAM.DELETE." + message.Reports)},
			{"read all reports", false, publish("$JS.API.CONSUMER.CREATE." + message.Reports)},
			{"hear reports", false, subscribe(message.ReportPrefix + ">")},
			{"hear answers to another host", false, subscribe(message.Inbox("web-2") + ".>")},
			{"hear everything", false, subscribe(">")},
			{"read the keys of hosts", false, publish("$JS.API.DIRECT.GET.KV_" + message.Hosts + ".$KV." + message.Hosts + ".web-1")},
		} {
			t.Run(tt.name, func(t *testing.T) {
				before := conn.LastError()
				if err := errors.Join(tt.do(), conn.Flush()); err != nil {
					t.Fatal(err)
				}
				var err error
				if conn.LastError() != before { // a refusal precedes the answer to Flush
					err = <-refused
				}
				if (err == nil) != tt.may {
					t.Errorf("got %v", err)
				}
			})
		}
	})
}

// A host chooses the subject of an answer. It could let the answer go where it must not write itself.
func TestAnswersReachOnlyHosts(t *testing.T) {
	both(t, func(t *testing.T, k *keys.Keys, b *broker.Broker, url string) {
		s, err := store.Open(t.Context(), b.Conn, store.Limits{Disk: 100 << 20, Copies: 1})
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{"web-1", "web-2"} {
			if err := s.Put(t.Context(), message.Desired, name, name); err != nil {
				t.Fatal(err)
			}
		}
		if err := s.Put(t.Context(), message.Approvals, "x", "x"); err != nil {
			t.Fatal(err)
		}
		heard, err := b.Conn.SubscribeSync("gyrum.>")
		if err != nil || b.Conn.Flush() != nil {
			t.Fatal(err)
		}
		conn, _, _ := host(t, k, url, "web-1")
		answers := []string{message.BeatPrefix + "web-2", message.ReportPrefix + "web-2", message.TapePrefix + "web-2", message.CheckAll, message.EventPrefix + "x",
			"$KV." + message.Desired + ".web-2", "$KV." + message.Approvals + ".open", "$KV." + message.Files + ".signers", "$JS.API.STREAM.PURGE." + message.Desired}
		for _, to := range answers {
			for _, subject := range []string{message.ReportPrefix + "web-1", message.TapePrefix + "web-1", message.DesiredSubject("web-1"), message.ApprovalSubject} {
				if err := conn.PublishMsg(&nats.Msg{Subject: subject, Reply: to, Data: []byte("x")}); err != nil {
					t.Fatal(err)
				}
			}
		}
		if m, err := conn.Request(message.DesiredSubject("web-1"), nil, poll.Limit); err != nil || string(m.Data) != `"web-1"` { // and all before it was answered
			t.Fatalf("%v %v", m, err)
		}
		if m, err := conn.Request(message.ApprovalSubject, message.ApprovalQuery("x"), poll.Limit); err != nil || !strings.Contains(string(m.Data), `"data"`) {
			t.Errorf("an approval: %s %v", m.Data, err)
		}
		if err := b.Conn.Flush(); err != nil { // what the server has queued for the subscription arrives first
			t.Fatal(err)
		}
		for {
			m, err := heard.NextMsg(200 * time.Millisecond)
			if err != nil {
				break
			}
			if m.Subject != message.ReportPrefix+"web-1" && m.Subject != message.TapePrefix+"web-1" {
				t.Errorf("an answer went to %s: %s", m.Subject, m.Data)
			}
		}
		var name string
		if _, err := s.Get(t.Context(), message.Desired, "web-2", &name); err != nil || name != "web-2" {
			t.Errorf("the record of web-2 is %q: %v", name, err)
		}
		for bucket, want := range map[string]int{message.Approvals: 1, message.Files: 0} {
			if found, err := s.Keys(t.Context(), bucket); err != nil || len(found) != want {
				t.Errorf("%s has %v: %v", bucket, found, err)
			}
		}
	})
}

func TestAHubAsksHosts(t *testing.T) {
	both(t, func(t *testing.T, k *keys.Keys, b *broker.Broker, url string) {
		heard := make(chan string, 10)
		for _, name := range []string{"web-1", "web-2"} {
			conn, _, _ := host(t, k, url, name)
			for _, subject := range message.Subscriptions(name) {
				if _, err := conn.Subscribe(subject, func(m *nats.Msg) {
					heard <- name + " " + m.Subject + " " + string(m.Data)
					if m.Reply != "" {
						_ = m.Respond([]byte("yes"))
					}
				}); err != nil {
					t.Fatal(err)
				}
			}
			if err := conn.Flush(); err != nil {
				t.Fatal(err)
			}
		}
		if m, err := b.Request(message.CheckPrefix+"web-1", []byte(message.FromHub), poll.Limit); err != nil || string(m.Data) != "yes" {
			t.Errorf("web-1 answers %v: %v", m, err)
		}
		<-heard
		for _, subject := range []string{message.CheckAll, message.NewsAll} {
			if err := b.Tell(subject); err != nil {
				t.Fatal(err)
			}
			got := map[string]bool{}
			for len(got) < 2 {
				select {
				case one := <-heard:
					got[one] = true
				case <-time.After(poll.Limit):
					t.Fatalf("%s: only %v", subject, got)
				}
			}
		}
	})
}

// The key of a host signs nothing, and the key that signs for hosts cannot give them more.
func TestCredentialsThatWereMadeElsewhere(t *testing.T) {
	both(t, func(t *testing.T, k *keys.Keys, _ *broker.Broker, url string) {
		c, err := k.Claims()
		if err != nil {
			t.Fatal(err)
		}
		key, _ := nkeys.CreateUser()
		public, _ := key.PublicKey()
		mine := jwt.NewUserClaims(public)
		mine.Name, mine.IssuerAccount = "web-1", c.Members.ID
		other, _ := nkeys.CreateAccount()
		forged, err := mine.Encode(other)
		if err != nil {
			t.Fatal(err)
		}
		if _, _, err := connect(t, url, forged, key, "web-1"); !errors.Is(err, nats.ErrAuthorization) {
			t.Errorf("signed by a stranger: %v", err)
		}
		good, _, err := k.Credentials("web-1", public, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		stolen, _ := nkeys.CreateUser()
		if _, _, err := connect(t, url, good, stolen, "web-1"); !errors.Is(err, nats.ErrAuthorization) {
			t.Errorf("without the key: %v", err)
		}
		old, _, err := k.Credentials("web-1", public, time.Now().Add(-2*keys.Valid))
		if err != nil {
			t.Fatal(err)
		}
		if _, _, err := connect(t, url, old, key, "web-1"); err == nil {
			t.Error("credentials that have ended work")
		}
	})
}

func TestARemovedHostIsOffAtOnce(t *testing.T) {
	both(t, func(t *testing.T, k *keys.Keys, b *broker.Broker, url string) {
		conn, _, public := host(t, k, url, "web-1")
		stays, _, _ := host(t, k, url, "web-2")
		closed := make(chan struct{})
		conn.SetClosedHandler(func(*nats.Conn) { close(closed) })
		ctx, cancel := context.WithTimeout(t.Context(), poll.Limit)
		defer cancel()
		if err := b.Revoke(ctx, public); err != nil {
			t.Fatal(err)
		}
		select {
		case <-closed:
		case <-time.After(poll.Limit):
			t.Error("it is still connected")
		}
		if stays.Flush() != nil {
			t.Error("another host was removed, too")
		}
	})
}

// Two hubs with the same keys share a cluster. What one of them has removed stays removed.
func TestTwoHubsRemoveHosts(t *testing.T) {
	both(t, func(t *testing.T, k *keys.Keys, b *broker.Broker, url string) {
		if b.Address() != "" { // a server in the process of a hub has one hub
			return
		}
		raw, err := os.ReadFile(filepath.Join(k.Dir(), keys.FileName))
		if err != nil {
			t.Fatal(err)
		}
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, keys.FileName), raw, 0o600); err != nil {
			t.Fatal(err)
		}
		same, err := keys.Open(dir)
		if err != nil {
			t.Fatal(err)
		}
		second, err := broker.Start(broker.Config{Keys: same, URL: url})
		if err != nil {
			t.Fatal(err)
		}
		defer second.Close()
		ctx, cancel := context.WithTimeout(t.Context(), poll.Limit)
		defer cancel()
		_, _, one := host(t, k, url, "web-1")
		_, _, two := host(t, k, url, "web-2")
		if err := errors.Join(b.Revoke(ctx, one), second.Revoke(ctx, two)); err != nil {
			t.Fatal(err)
		}
		claims, err := same.Claims()
		if err != nil {
			t.Fatal(err)
		}
		known, err := jwt.DecodeAccountClaims(claims.Members.Claims)
		if err != nil || len(known.Revocations) != 2 {
			t.Errorf("the second hub knows %v: %v", known.Revocations, err)
		}
	})
}
