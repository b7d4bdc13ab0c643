//go:build linux

package starter

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// notifier is the script of the role notify with its files in dir. Its webhook answers with the status that the URL's path names.
type notifier struct {
	t        *testing.T
	dir, url string
	posted   chan string
}

func newNotifier(t *testing.T, settings string) notifier {
	if _, err := exec.LookPath("curl"); err != nil {
		t.Skip("needs curl")
	}
	n := notifier{t: t, dir: t.TempDir(), posted: make(chan string, 10)}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, bodyErr := io.ReadAll(r.Body)
		status, err := strconv.Atoi(r.URL.Path[1:])
		if err != nil || bodyErr != nil {
			t.Errorf("%s: %v, %v", r.URL, err, bodyErr)
			return
		}
		n.posted <- string(body)
		w.Header().Set("Location", "/200")
		w.WriteHeader(status)
		t.Log(io.WriteString(w, r.URL.String()))
	}))
	t.Cleanup(server.Close)
	n.url = server.URL
	script, err := os.ReadFile("library/host-roles/notify/files/gyrum-notify")
	if err != nil {
		t.Fatal(err)
	}
	put(t, n.dir, "script", strings.NewReplacer("/etc/gyrum-notify", n.dir, "/run/", n.dir+"/").Replace(string(script)))
	put(t, n.dir, "settings", "host=web\nwebhook_format=\nmail_to=\n"+settings)
	put(t, n.dir, "sendmail", "#!/bin/sh\n{ echo \"$*\"; cat; } >>\"$0.got\"\n")
	if err := os.Chmod(filepath.Join(n.dir, "sendmail"), 0o700); err != nil {
		t.Fatal(err)
	}
	return n
}

func (n notifier) run(url, message string, args ...string) (output string, err error) {
	put(n.t, n.dir, "webhook-url", url)
	put(n.t, n.dir, "heartbeat-url", url)
	cmd := exec.Command("sh", append([]string{filepath.Join(n.dir, "script")}, args...)...)
	cmd.Env = []string{"PATH=" + n.dir + ":" + os.Getenv("PATH")}
	cmd.Stdin = strings.NewReader(message)
	raw, err := cmd.CombinedOutput()
	return string(raw), err
}

func TestOnlyASuccessOfTheWebhookCounts(t *testing.T) {
	n := newNotifier(t, "webhook_format=text")
	for url, want := range map[string]string{
		n.url + "/200?needle\r\n":        "",
		n.url + `/204?needle="{a,b}[1]\`: "",
		n.url + "/302?needle":            "status 302",
		n.url + "/404?needle":            "status 404",
		n.url + "/500?needle":            "status 500",
		"file://" + n.dir + "/settings":  "no valid HTTP URL",
		"":                               "no valid HTTP URL",
	} {
		for _, args := range [][]string{nil, {"--heartbeat"}} {
			output, err := n.run(url, "text\n", args...)
			if (err == nil) != (want == "") || !strings.Contains(output, want) || strings.Contains(output, "needle") {
				t.Errorf("%q %v: %v: %s", url, args, err, output)
			}
			if strings.HasPrefix(url, n.url) && len(n.posted) != 1 {
				t.Errorf("%q %v: %d requests", url, args, len(n.posted))
			}
			for len(n.posted) > 0 {
				<-n.posted
			}
		}
	}
}

func TestTextStaysTextInSlackAndMail(t *testing.T) {
	n := newNotifier(t, "webhook_format=slack\nmail_to='a@example.org, root'")
	output, err := n.run(n.url+"/200", "wéb\rBcc: x\n.\n\"}\\ <!channel> & @Here getty@tty1 %s $(id)\x1b\n")
	if err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	var slack struct {
		Text   string
		Mrkdwn *bool
	}
	body := <-n.posted
	err = json.Unmarshal([]byte(body), &slack)
	want := "wébBcc: x\n.\n\"}\\ &lt;!channel&gt; &amp; @\u200bHere getty@tty1 %s $(id)\n"
	if err != nil || slack.Text != want || slack.Mrkdwn == nil || *slack.Mrkdwn {
		t.Errorf("%v: %s", err, body)
	}
	header, text, _ := strings.Cut(contents(n.dir)["sendmail.got"], "\n\n")
	if !strings.HasPrefix(header, "-oi -odi -t\nTo: a@example.org, root\nSubject: [gyrum] w??bBcc: x\nAuto") || !strings.Contains(text, "\n.\n") {
		t.Errorf("the mail is %q, %q", header, text)
	}
}

func TestAFailingWebhookDoesNotRepeatTheMail(t *testing.T) {
	n := newNotifier(t, "webhook_format=text\nmail_to=root")
	for _, step := range []struct {
		status string
		mails  int
	}{{"500", 1}, {"500", 1}, {"200", 1}, {"200", 2}} {
		output, err := n.run(n.url+"/"+step.status, "text\n")
		mails := strings.Count(contents(n.dir)["sendmail.got"], "Subject")
		if (err == nil) != (step.status == "200") || mails != step.mails {
			t.Errorf("%+v: %d mails, %v: %s", step, mails, err, output)
		}
	}
}

func TestAHeartbeatForAnUnknownCheckFails(t *testing.T) {
	n := newNotifier(t, "")
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		t.Log(io.WriteString(w, r.URL.Query().Get("answer")))
	}))
	defer server.Close()

	for answer, isDelivered := range map[string]bool{
		"OK": true, "": true, "OK+(rate+limited)": true, "%7B%22ok%22:true%7D": true, "OK+(not+found)": false,
	} {
		output, err := n.run(server.URL+"/?answer="+answer, "", "--heartbeat")
		if (err == nil) != isDelivered || strings.Contains(output, "correct heartbeat_url") == isDelivered {
			t.Errorf("%q: %v: %s", answer, err, output)
		}
	}
}
