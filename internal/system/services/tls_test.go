package services

import (
	"slices"
	"testing"
)

func TestOnlyPortsThatBeginWithAHandshakeAreTLSPorts(t *testing.T) {
	for text, want := range map[string][]uint16{
		"listen 80; listen [::]:443 default_server ssl; listen 443 ssl;": {443},
		"listen 443; listen 8443 ssl proxy_protocol; # listen 1 ssl;":    nil,
		"listen unix:/run/a.sock ssl; listen 443 quic;":                  nil,
		"bind :443,:8443 ssl crt /etc/a.pem\nbind *:80":                  {443, 8443},
		"<VirtualHost *:80>\n<VirtualHost *:444>\nSSLEngine On":          {444},
		"<VirtualHost *:443>\nSSLEngine off":                             nil,
	} {
		w := &walk{}
		for _, words := range statements(text) {
			w.noteTLS(words)
		}
		if !slices.Equal(w.found.TLSPorts, want) {
			t.Errorf("%q: got %v, want %v", text, w.found.TLSPorts, want)
		}
	}
}
