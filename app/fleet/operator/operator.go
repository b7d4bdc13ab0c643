// Package operator is the side of a hub that people use from a terminal:
//
//	c, err := operator.Open(ctx, hub, key, cacheDir)
//	defer c.Close()
//	err = c.Get(ctx, "/infra/hosts.json?q=state:drift", &fleet)
package operator

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"gyrum.ai/app/fleet/member"
	"gyrum.ai/app/protocol/pipe"
	"gyrum.ai/app/protocol/signature"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/internal/util/compat"
)

// maxAnswer is the largest answer of a hub. 10,000 hosts have about 10 MB.
const maxAnswer = 256 << 20

// ParseHub reads the address of a hub as gyrum-hub prints it: https://HOST:PORT#KEY. Without #KEY, Open asks the server for it.
func ParseHub(text string) (pipe.Hub, error) {
	address, pin, pinned := strings.Cut(text, "#")
	if !strings.HasPrefix(address, "https://") || pinned && pin == "" {
		return pipe.Hub{}, fmt.Errorf("%q is not a hub URL; gyrum-hub prints it when it starts: https://HOST:PORT#KEY", text)
	}
	return pipe.Hub{Address: strings.TrimSuffix(address, "/"), Pin: pin}, nil
}

// Refusal is the error of a hub that does not do what it was asked for.
type Refusal = member.Refusal

// Client talks to a hub in the name of a person.
type Client struct {
	Hub  pipe.Hub
	link *pipe.Client
	key  string
	// file keeps the session, so that a key on a token is touched once in a while and not for each command.
	file  string
	token string
	// session is that of the last SignIn.
	session view.Session
}

// Open returns a client. It signs in when the hub asks for it, with a key of OpenSSH.
func Open(ctx context.Context, hub pipe.Hub, key, cacheDir string) (*Client, error) {
	link, err := pipe.Start(ctx, nil)
	if err != nil {
		return nil, err
	}
	c := &Client{Hub: hub, link: link, key: key}
	if err := c.greet(ctx); err != nil {
		link.Close()
		return nil, err
	}
	if cacheDir != "" {
		c.file = filepath.Join(cacheDir, "session-"+strings.Map(func(r rune) rune {
			if strings.ContainsRune("/:?*\\", r) {
				return '_'
			}
			return r
		}, strings.TrimPrefix(hub.Address, "https://")+"/"+key)) // two keys can be two people
		if raw, err := os.ReadFile(c.file); err == nil {
			c.token = string(raw)
		}
	}
	return c, nil
}

// greet refuses a hub that is too old, and learns the hub's key if a certificate authority vouches
// for it.
func (c *Client) greet(ctx context.Context) error {
	var about view.Hub
	err := c.send(ctx, pipe.Get, "/hub.json", nil, &about)
	if err != nil && c.Hub.Pin == "" {
		return fmt.Errorf("%w; without a trusted certificate, use the URL that gyrum-hub prints: https://HOST:PORT#KEY",
			err)
	}
	if err != nil {
		return err
	}

	if compat.IsOutdated(about.Version) {
		return fmt.Errorf("the hub has the version %.40q, and this gyrum needs %s or later; upgrade gyrum-hub first",
			about.Version, compat.Oldest)
	}
	c.Hub.Pin = cmp.Or(c.Hub.Pin, about.Pin)
	return nil
}

// Close ends the program that the client has started.
func (c *Client) Close() error { return c.link.Close() }

// Get reads a document of the hub.
func (c *Client) Get(ctx context.Context, path string, out any) error {
	return c.Do(ctx, pipe.Get, path, nil, out)
}

// Post sends a document to the hub and reads its answer.
func (c *Client) Post(ctx context.Context, path string, in, out any) error {
	return c.Do(ctx, pipe.Post, path, in, out)
}

// Do sends a request and signs in first if that is necessary. in can be a document or its bytes. out can be a *string for what is no JSON.
func (c *Client) Do(ctx context.Context, method, path string, in, out any) error {
	err := c.send(ctx, method, path, in, out)
	if hasStatus(err, pipe.StatusUnauthorized) {
		if err := c.SignIn(ctx); err != nil {
			return err
		}
		err = c.send(ctx, method, path, in, out)
	}
	return err
}

// As sends requests with another token, such as the one for an upload.
func (c *Client) As(token string) *Client {
	other := *c
	other.token = token
	return &other
}

func (c *Client) send(ctx context.Context, method, path string, in, out any) error {
	return member.Call(ctx, c.link, pipe.HTTP{Hub: c.Hub, Method: method, Path: path, Limit: maxAnswer, Header: map[string]string{"Authorization": "Bearer " + c.token}}, in, out)
}

// SignIn proves with the person's key who that is.
func (c *Client) SignIn(ctx context.Context) error {
	in := view.SignIn{At: time.Now().UTC().Truncate(time.Second)}
	signed, err := signature.Sign(ctx, c.key, signature.Request, in.Signed(c.Hub.Pin))
	if err != nil {
		return err
	}
	in.Signature = string(signed)
	var out view.SignedIn
	if err := c.send(ctx, pipe.Post, "/session", in, &out); err != nil {
		return err
	}
	c.session = out.Session
	if c.token = out.Token; c.file != "" {
		_ = os.MkdirAll(filepath.Dir(c.file), 0o700)
		_ = os.WriteFile(c.file, []byte(c.token), 0o600) // without it, the next command signs in again
	}
	return nil
}

// IsAdmin reports whether the person can sign in as an admin of the hub.
func (c *Client) IsAdmin(ctx context.Context) bool {
	return c.session.May(view.Admin) || c.SignIn(ctx) == nil && c.session.May(view.Admin)
}

// Remove revokes the access of a host.
func (c *Client) Remove(ctx context.Context, host string) error {
	return c.Do(ctx, "DELETE", "/infra/hosts/"+url.PathEscape(host), nil, nil)
}
