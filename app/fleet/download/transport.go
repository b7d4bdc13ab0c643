package download

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"strings"
)

// RoundTrip sends a request with the settings for its own URL, so that a redirect never carries credentials to another server.
func (s *settings) RoundTrip(req *http.Request) (*http.Response, error) {
	proxy, err := s.proxy(req.Context(), req.URL)
	if err != nil {
		return nil, permanent{err}
	}
	config, err := s.tlsConfig(req.URL)
	if err != nil {
		return nil, permanent{err}
	}
	req = req.Clone(req.Context())
	req.Header.Set("User-Agent", cmp.Or(s.option(req.URL, "user-agent"), "gyrum"))
	if user := s.credentials(req.URL); user != nil {
		password, _ := user.Password()
		req.SetBasicAuth(user.Username(), password)
	}
	// Some servers send a .tar.gz with Content-Encoding: gzip. Decoding it would change its digest.
	transport := http.Transport{Proxy: http.ProxyURL(proxy), TLSClientConfig: config, DialContext: dial, DisableCompression: true, DisableKeepAlives: true}
	return transport.RoundTrip(req)
}

// dial connects to a host. Go's resolver knows only DNS and /etc/hosts, so getent is asked for names from other NSS sources.
func dial(ctx context.Context, network, address string) (net.Conn, error) {
	var d net.Dialer
	conn, err := d.DialContext(ctx, network, address)
	if !errors.As(err, new(*net.DNSError)) {
		return conn, err
	}
	host, port, _ := net.SplitHostPort(address)
	out, _ := exec.CommandContext(ctx, "getent", "--", "ahosts", host).Output() // the resolver's error says more
	if ip, _, found := strings.Cut(string(out), " "); found {
		return d.DialContext(ctx, network, net.JoinHostPort(ip, port))
	}
	return nil, err
}

// proxy returns the proxy for a URL, or nil for a direct connection.
func (s *settings) proxy(ctx context.Context, u *url.URL) (*url.URL, error) {
	host := strings.ToLower(u.Hostname())
	for suffix := range strings.SplitSeq(strings.ToLower(os.Getenv("no_proxy")), ",") {
		if suffix = strings.TrimSpace(suffix); suffix != "" && strings.HasSuffix(host, suffix) {
			return nil, nil
		}
	}
	address := s.first(u, "proxy::"+host)
	prefix := "acquire::" + u.Scheme // https does not inherit this option
	if program := cmp.Or(s.options[prefix+"::proxy-auto-detect"], s.options[prefix+"::proxyautodetect"]); address == "" && program != "" {
		out, err := exec.CommandContext(ctx, program, u.String()).Output()
		if err != nil {
			return nil, fmt.Errorf("apt's Proxy-Auto-Detect program %s: %w", program, err)
		}
		address, _, _ = strings.Cut(strings.TrimSpace(string(out)), "\n")
	}
	address = cmp.Or(address, s.option(u, "proxy"), os.Getenv(u.Scheme+"_proxy"), os.Getenv("http_proxy"))
	if address == "" || address == "DIRECT" || isOff(address) {
		return nil, nil
	}
	proxy, err := url.Parse(address)
	if err != nil || proxy.Host == "" { // the error would quote a password
		return nil, fmt.Errorf("the proxy setting is not a URL such as http://HOST:PORT; check Acquire::%s::Proxy and %[1]s_proxy", u.Scheme)
	}
	proxy.User = s.credentials(proxy)
	return proxy, nil
}

func (s *settings) tlsConfig(u *url.URL) (*tls.Config, error) {
	file := func(option string) fileContent { return s.files[s.option(u, option)] }
	ca, crl, cert, key := file("cainfo"), file("crlfile"), file("sslcert"), file("sslkey")
	if err := errors.Join(ca.err, crl.err, cert.err, key.err); err != nil {
		return nil, fmt.Errorf("apt's TLS settings: %w", err)
	}
	config := &tls.Config{RootCAs: s.roots}
	if ca.data != nil {
		if config.RootCAs = x509.NewCertPool(); !config.RootCAs.AppendCertsFromPEM(ca.data) {
			return nil, fmt.Errorf("apt's CAInfo %s contains no PEM certificate", s.option(u, "cainfo"))
		}
	}
	if cert.data != nil {
		if key.data == nil {
			key = cert
		}
		pair, err := tls.X509KeyPair(cert.data, key.data)
		if err != nil {
			return nil, fmt.Errorf("apt's SSLCert %s: %w", s.option(u, "sslcert"), err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	if isOff(s.option(u, "verify-peer")) {
		config.InsecureSkipVerify = true
		return config, nil
	}
	config.InsecureSkipVerify = isOff(s.option(u, "verify-host"))
	config.VerifyConnection = func(state tls.ConnectionState) error {
		err := checkRevoked(state.PeerCertificates, crl.data)
		if err == nil && config.InsecureSkipVerify {
			err = verifyChain(state.PeerCertificates, config.RootCAs)
		}
		if err != nil {
			return permanent{err}
		}
		return nil
	}
	return config, nil
}

// verifyChain verifies a server's certificates without regard to its name.
func verifyChain(chain []*x509.Certificate, roots *x509.CertPool) error {
	options := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool()}
	for _, c := range chain[1:] {
		options.Intermediates.AddCert(c)
	}
	_, err := chain[0].Verify(options)
	return err
}

func checkRevoked(chain []*x509.Certificate, lists []byte) error {
	for block, rest := pem.Decode(lists); block != nil; block, rest = pem.Decode(rest) {
		list, err := x509.ParseRevocationList(block.Bytes)
		if err != nil {
			return fmt.Errorf("apt's CRLFile: %w", err)
		}
		for _, c := range chain {
			for _, revoked := range list.RevokedCertificateEntries {
				if bytes.Equal(c.RawIssuer, list.RawIssuer) && c.SerialNumber.Cmp(revoked.SerialNumber) == 0 {
					return fmt.Errorf("the certificate of %s is revoked", c.Subject)
				}
			}
		}
	}
	return nil
}
