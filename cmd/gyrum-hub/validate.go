package main

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"net/url"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"gyrum.ai/app/hub/broker"
	"gyrum.ai/app/hub/webhook"
	"gyrum.ai/app/protocol/signature"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/util/words"
)

// at prefixes an error with the file, line and key of a setting. A missing key has the line of its parent. It returns nil for nil.
func (c *config) at(err error, path ...string) error {
	if err == nil {
		return nil
	}
	where, key := c.file, ""
	for i := 0; i < len(path) && c.lineOf != nil; i++ {
		if item := key + "[" + path[i] + "]"; c.lineOf(item) > 0 {
			key = item
		} else {
			key = strings.TrimPrefix(key+"."+path[i], ".")
		}
		if line := c.lineOf(key); line > 0 {
			where = fmt.Sprintf("%s:%d", c.file, line)
		}
	}
	return fmt.Errorf("%s: %s: %w", where, strings.Join(path, "."), err)
}

// validation collects the errors of a configuration.
type validation struct {
	*config
	found []error
}

func (v *validation) add(err error, path ...string) { v.found = append(v.found, v.at(err, path...)) }

func (v *validation) require(ok bool, problem string, path ...string) {
	if !ok {
		v.add(errors.New(problem), path...)
	}
}

// validate fills in derived defaults and returns all invalid settings. It reads no secrets, which backup and restore do not need.
func (c *config) validate() error {
	v := &validation{config: c}
	v.network()
	v.require(c.Format >= 0, "must be 1", "format")
	v.require(c.Disk >= 1 && c.Disk <= maxDisk>>30, fmt.Sprintf("must be a number of GiB from 1 to %d", maxDisk>>30), "disk")
	v.require(c.Copies >= 0 && c.Copies <= 5, "must be a number from 1 to 5", "copies")
	v.require(c.Heartbeat >= time.Second, "must be a duration of at least 1s", "heartbeat")
	v.require(c.Certificate == "" || c.Key != "", "needs key, the file with its private key", "certificate")
	v.require(c.Key == "" || c.Certificate != "", "needs certificate", "key")
	v.require(!c.Metrics.Public || c.Metrics.TokenFile == "", "excludes token_file; remove one of them", "metrics", "public")
	if len(c.Gate) > 0 {
		_, err := exec.LookPath(c.Gate[0])
		v.add(err, "gate")
	}
	v.people()
	if c.OIDC != nil {
		v.provider()
	}
	if c.Webhook != nil {
		v.require(httpURL(c.Webhook.URL) != nil, "must be an http:// or https:// URL", "webhook", "url")
		for i, kind := range c.Webhook.Events {
			v.add(oneOf(kind, webhook.Kinds()), "webhook", "events", strconv.Itoa(i))
		}
	}
	return errors.Join(v.found...)
}

func (v *validation) network() {
	host, err := listenHost(v.Listen)
	v.add(err, "listen")
	everywhere := err == nil && (host == "" || net.ParseIP(host).IsUnspecified())
	_, err = listenHost(v.Messages)
	v.add(err, "messages")
	v.require(v.Listen != v.Messages || strings.HasSuffix(v.Listen, ":0"), "must differ from listen; remove it to serve hosts on the HTTPS port only", "messages")
	v.require(!strings.ContainsAny(v.Address, "/@ ") && strings.Count(v.Address, ":") != 1, "must be a hostname or an IP address, without scheme and port; use public_url for a URL", "address")
	v.require(!everywhere || v.Address != "" || v.PublicURL != "", "has no hostname for clients; set public_url or address", "listen")
	if v.PublicURL != "" {
		u := httpURL(v.PublicURL)
		ok := u != nil && strings.EqualFold(strings.TrimSuffix(v.PublicURL, "/"), "https://"+u.Host)
		if v.require(ok, "must be an https:// URL without a path, such as https://hub.example.org", "public_url"); ok {
			host, v.PublicURL = u.Hostname(), "https://"+strings.ToLower(strings.TrimSuffix(u.Host, ":443"))
		}
	}
	if v.Address == "" {
		v.Address = host
	}
	if v.NATS != "" {
		_, err := broker.ParseURLs(v.NATS)
		v.add(err, "nats")
	}
}

func (v *validation) people() {
	names := map[string]bool{}
	for i, p := range v.People {
		index := strconv.Itoa(i)
		v.require(p.Name != "", "is required", "people", index, "name")
		v.require(!names[p.Name], fmt.Sprintf("%q is listed twice", p.Name), "people", index, "name")
		names[p.Name] = true
		v.People[i].Role = view.Role(strings.ToLower(string(p.Role)))
		v.add(oneOf(v.People[i].Role, view.Roles()), "people", index, "role")
		if p.Key == "" || p.Name == "" {
			continue
		}
		if _, err := signature.ParseSigners([]byte("name " + p.Key)); err != nil {
			v.add(fmt.Errorf("is not a usable SSH public key: %s", strings.TrimPrefix(err.Error(), "line 1: ")), "people", index, "key")
		}
		v.require(words.Printable(p.Name) == p.Name, "must be printable text on one line", "people", index, "name")
	}
}

func (v *validation) provider() {
	o := v.OIDC
	v.require(httpURL(o.Issuer) != nil, "must be the provider's URL, such as https://login.example.org", "oidc", "issuer")
	v.require(o.ClientID != "", "is required", "oidc", "client_id")
	v.require(o.SecretFile != "", "is required", "oidc", "secret_file")
	for i, scope := range o.Scopes {
		v.require(scope != "" && !strings.ContainsAny(scope, " \t\n\"\\"), "must be one scope; write a list such as [profile, email]", "oidc", "scopes", strconv.Itoa(i))
	}
	for _, group := range slices.Sorted(maps.Keys(o.Roles)) {
		o.Roles[group] = view.Role(strings.ToLower(string(o.Roles[group])))
		v.add(oneOf(o.Roles[group], view.Roles()), "oidc", "roles", group)
	}
}

func oneOf[T ~string](value T, allowed []T) error {
	if slices.Contains(allowed, value) {
		return nil
	}
	return fmt.Errorf("%q is not one of %v", value, allowed)
}

func listenHost(address string) (string, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil || !isPort(port) {
		return "", fmt.Errorf("%q is not an address with a port, such as 0.0.0.0:8443", address)
	}
	return host, nil
}

func isPort(text string) bool {
	_, err := strconv.ParseUint(text, 10, 16)
	return err == nil
}

// httpURL returns nil unless text is an absolute HTTP or HTTPS URL.
func httpURL(text string) *url.URL {
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || u.Port() != "" && !isPort(u.Port()) {
		return nil
	}
	return u
}

// secret returns the content of the file that a setting names, or "" if it names none.
func (c *config) secret(file string, path ...string) (string, error) {
	if file == "" {
		return "", nil
	}
	raw, err := os.ReadFile(file)
	text := strings.TrimSpace(string(catalog.UTF8(raw)))
	if err == nil && text == "" {
		err = fmt.Errorf("%s is empty", file)
	}
	return text, c.at(err, path...)
}
