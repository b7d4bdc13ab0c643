// Package keys has the keys of a hub and the permissions of its hosts. A host gets credentials that name only the host; what it may do is written
// into the account, once for all hosts. So a stolen host key cannot do more than the host could:
//
//	k, err := keys.Open(stateDir)
//	credentials, until, err := k.Credentials("web-1", publicKey, now)
package keys

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/nats-io/jwt/v2"
	"github.com/nats-io/nkeys"

	"gyrum.ai/app/protocol/message"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/util/atomicfile"
)

// Valid is how long a host's credentials are valid. The host renews them after half of this time.
const Valid = 14 * 24 * time.Hour

// FileName is the file with the keys in the state folder.
const FileName = "keys.json"

// Keys are the keys of a hub.
type Keys struct {
	file file
	// The parsed seeds.
	operator, system, account, members, hosts nkeys.KeyPair
	path                                      string
	mu                                        sync.Mutex
}

// format is the version of everything in the state folder. A hub refuses what a newer one has written.
const format = 1

// file is how the keys are stored. Only the hub can read it.
type file struct {
	Format   int    `json:"format"`
	Operator string `json:"operator"`
	System   string `json:"system"`
	// Account has the streams and the hub itself, and Members the hosts.
	Account string `json:"account"`
	Members string `json:"members"`
	// Hosts signs the credentials of hosts.
	Hosts string `json:"hosts"`
	// TLS is the hub's own key, by which hosts know it.
	TLS []byte `json:"tls"`
	// Browser is the key for browsers, which accept no Ed25519, as PKCS #8.
	Browser []byte `json:"browser"`
	// Revoked has the public keys of hosts that were removed, and when.
	Revoked map[string]time.Time `json:"revoked,omitempty"`
}

// Open reads the keys in a folder, or makes them.
func Open(dir string) (*Keys, error) {
	k := &Keys{path: filepath.Join(dir, FileName)}
	raw, err := os.ReadFile(k.path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		err = k.create()
	case err == nil:
		if err = json.Unmarshal(raw, &k.file); k.file.Format > format {
			err = fmt.Errorf("a newer gyrum-hub has used %s; install that version again", dir)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("the keys of the hub: %w", err)
	}
	for seed, into := range map[string]*nkeys.KeyPair{k.file.Operator: &k.operator, k.file.System: &k.system, k.file.Account: &k.account, k.file.Members: &k.members, k.file.Hosts: &k.hosts} {
		if *into, err = nkeys.FromSeed([]byte(seed)); err != nil {
			return nil, fmt.Errorf("%s is damaged: %w; restore a backup", k.path, err)
		}
	}
	return k, nil
}

// Dir returns the folder with the keys.
func (k *Keys) Dir() string { return filepath.Dir(k.path) }

func (k *Keys) create() error {
	if err := errors.Join(seedOf(nkeys.CreateOperator, &k.file.Operator), seedOf(nkeys.CreateAccount, &k.file.System),
		seedOf(nkeys.CreateAccount, &k.file.Account), seedOf(nkeys.CreateAccount, &k.file.Members), seedOf(nkeys.CreateAccount, &k.file.Hosts)); err != nil {
		return err
	}
	_, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return err
	}
	k.file.TLS, k.file.Format = private.Seed(), format
	browser, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	if k.file.Browser, err = x509.MarshalPKCS8PrivateKey(browser); err != nil {
		return err
	}
	return k.save()
}

func seedOf(create func() (nkeys.KeyPair, error), into *string) error {
	pair, err := create()
	if err != nil {
		return err
	}
	seed, err := pair.Seed()
	*into = string(seed)
	return err
}

func (k *Keys) save() error {
	raw, err := json.Marshal(k.file)
	if err != nil {
		return err
	}
	return atomicfile.Write(k.path, raw, atomicfile.Options{})
}

func public(pair nkeys.KeyPair) string {
	key, _ := pair.PublicKey() // a pair from a seed has one
	return key
}

// Credentials returns what lets a host with this key connect.
func (k *Keys) Credentials(host, key string, now time.Time) (credentials string, until time.Time, err error) {
	until = now.Add(Valid).UTC().Truncate(time.Second)
	c := jwt.NewUserClaims(key)
	c.Name, c.IssuerAccount, c.Expires = message.Token(host), public(k.members), until.Unix()
	c.SetScoped(true)
	credentials, err = c.Encode(k.hosts)
	return credentials, until, err
}

// Hub returns the credentials of the hub itself, which may do everything.
func (k *Keys) Hub() (string, nkeys.KeyPair, error) { return hubUser(k.account) }

// System returns credentials for the servers themselves. The hub uses them to revoke hosts in an external cluster.
func (k *Keys) System() (string, nkeys.KeyPair, error) { return hubUser(k.system) }

func hubUser(account nkeys.KeyPair) (credentials string, key nkeys.KeyPair, err error) {
	if key, err = nkeys.CreateUser(); err != nil {
		return "", nil, err
	}
	c := jwt.NewUserClaims(public(key))
	c.Name = "gyrum-hub"
	credentials, err = c.Encode(account)
	return credentials, key, err
}

// Revoke makes the credentials worthless that a host's key has got until now.
func (k *Keys) Revoke(key string, now time.Time) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.file.Revoked == nil {
		k.file.Revoked = map[string]time.Time{}
	}
	for old, at := range k.file.Revoked { // their credentials have ended
		if now.Sub(at) > Valid {
			delete(k.file.Revoked, old)
		}
	}
	k.file.Revoked[key] = now.UTC()
	return k.save()
}

// Merge adds the keys that another hub with the same keys has revoked. claims are those of the hosts' account, as the servers know them.
func (k *Keys) Merge(claims string) error {
	known, err := jwt.DecodeAccountClaims(claims)
	if err != nil {
		return err
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	for key, at := range known.Revocations {
		if _, has := k.file.Revoked[key]; !has {
			if k.file.Revoked == nil {
				k.file.Revoked = map[string]time.Time{}
			}
			k.file.Revoked[key] = time.Unix(at, 0)
		}
	}
	return nil
}

// Account is an account of NATS with its signed claims.
type Account struct{ ID, Claims string }

// Claims are what a server of NATS has to know.
type Claims struct {
	Operator string
	// Hub has the streams and the hub, and Members the hosts.
	System, Hub, Members Account
}

// Accounts returns all accounts.
func (c *Claims) Accounts() []Account { return []Account{c.System, c.Hub, c.Members} }

// upward are the subjects on which hosts send something to the hub, and downward those on which they hear from it.
var (
	upward   = []string{message.ReportPrefix + "*", message.TapePrefix + "*", message.BeatPrefix + "*", message.DesiredSubject("*"), message.ApprovalSource}
	downward = []string{message.CheckPrefix + "*", message.CheckAll, message.NewsPrefix + "*", message.NewsAll}
)

// imports lets an account use some subjects of another one.
func imports(from string, subjects []string) jwt.Imports {
	var all jwt.Imports
	for _, subject := range subjects {
		i := &jwt.Import{Name: subject, Subject: jwt.Subject(subject), Account: from, Type: jwt.Service}
		if subject == message.ApprovalSource { // under its own name, the server would look for a stream of the hosts
			i.LocalSubject = message.ApprovalSubject
		}
		all.Add(i)
	}
	return all
}

// Claims returns the signed claims of the operator and the accounts.
//
// The hosts have an account of their own, because whoever sends a request chooses the subject of its answer, and no server checks that. In one
// account with the streams, a host could let the answers go into any of them. An answer cannot come back through the single export, since the
// server takes that for a loop.
func (k *Keys) Claims() (c Claims, err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	system, hub, members := jwt.NewAccountClaims(public(k.system)), jwt.NewAccountClaims(public(k.account)), jwt.NewAccountClaims(public(k.members))
	operator := jwt.NewOperatorClaims(public(k.operator))
	operator.Name, operator.SystemAccount = "gyrum", system.Subject
	if c.Operator, err = operator.Encode(k.operator); err != nil {
		return c, err
	}
	everything := jwt.Exports{{Name: "everything", Subject: ">", Type: jwt.Service}}
	hub.Limits.JetStreamLimits = jwt.JetStreamLimits{MemoryStorage: -1, DiskStorage: -1, Streams: -1, Consumer: -1}
	hub.Exports, hub.Imports = everything, imports(members.Subject, downward)
	members.Exports, members.Imports = everything, imports(hub.Subject, upward)
	members.SigningKeys.AddScopedSigner(hostScope(public(k.hosts)))
	for key, at := range k.file.Revoked {
		members.RevokeAt(key, at)
	}
	for _, a := range []struct {
		name   string
		claims *jwt.AccountClaims
		into   *Account
	}{{"system", system, &c.System}, {"gyrum", hub, &c.Hub}, {"hosts", members, &c.Members}} {
		a.claims.Name, a.into.ID = a.name, a.claims.Subject
		if a.into.Claims, err = a.claims.Encode(k.operator); err != nil {
			return c, err
		}
	}
	return c, nil
}

// name stands for the host's name in the permissions.
const name = "{{name()}}"

// hostScope returns what a host may do.
func hostScope(signer string) *jwt.UserScope {
	scope := jwt.NewUserScope()
	scope.Key, scope.Role = signer, "host"
	scope.Template.Pub.Allow = []string{message.ReportPrefix + name, message.TapePrefix + name, message.BeatPrefix + name, message.DesiredSubject(name), message.ApprovalSubject}
	scope.Template.Sub.Allow = append(message.Subscriptions(name), message.Inbox(name)+".>")
	scope.Template.Resp = &jwt.ResponsePermission{MaxMsgs: 8, Expires: 2 * time.Minute}
	scope.Template.Subs, scope.Template.Payload = 16, MaxReport
	return scope
}

// MaxReport is the largest report that a host can send, in bytes. Reports are compressed.
const MaxReport = 4 << 20

// MaxPayload is the largest NATS message: a catalog file that does not compress, with the overhead of gzip and headers.
const MaxPayload = catalog.MaxFile + 64<<10

// Certificate returns the hub's own certificate. Hosts compare only its key, so a new one at each start is no problem.
func (k *Keys) Certificate() (tls.Certificate, error) {
	return certify(ed25519.NewKeyFromSeed(k.file.TLS), message.HubName)
}

// BrowserCertificate returns a certificate for browsers, for a hub that was given none. People have to accept it once.
func (k *Keys) BrowserCertificate(address string) (tls.Certificate, error) {
	private, err := x509.ParsePKCS8PrivateKey(k.file.Browser)
	if err != nil {
		return tls.Certificate{}, err
	}
	return certify(private.(crypto.Signer), address)
}

func certify(private crypto.Signer, name string) (tls.Certificate, error) {
	template := &x509.Certificate{
		SerialNumber: big.NewInt(time.Now().UnixNano()), Subject: pkix.Name{CommonName: name}, DNSNames: []string{name, "localhost"},
		NotBefore: time.Now().Add(-24 * time.Hour), NotAfter: time.Now().AddDate(1, 0, 0),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	if ip := net.ParseIP(name); ip != nil {
		template.DNSNames, template.IPAddresses = []string{"localhost"}, []net.IP{ip}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
	if err != nil {
		return tls.Certificate{}, err
	}
	leaf, err := x509.ParseCertificate(der)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private, Leaf: leaf}, err
}

// Pin returns the fingerprint of a certificate's key, by which hosts know the hub.
func Pin(c *x509.Certificate) string {
	sum := sha256.Sum256(c.RawSubjectPublicKeyInfo)
	return base64.RawURLEncoding.EncodeToString(sum[:])
}

// ServerConfig returns the part of a nats-server.conf with which an external cluster accepts the hub and its hosts.
func (k *Keys) ServerConfig() (string, error) {
	c, err := k.Claims()
	if err != nil {
		return "", err
	}
	accounts := ""
	for _, a := range c.Accounts() {
		accounts += "\t" + a.ID + ": " + a.Claims + "\n"
	}
	return fmt.Sprintf(`# What gyrum-hub and its hosts need. The hub changes the accounts when it removes a host.
operator: %s
system_account: %s
resolver: {type: full, dir: "./accounts", allow_delete: false}
resolver_preload: {
%s}
max_payload: %d
# Acknowledge a write only when it is on disk. In upper case, this adds to your jetstream block instead of replacing it.
JETSTREAM: {sync_interval: always}
`, c.Operator, c.System.ID, accounts, MaxPayload), nil
}
