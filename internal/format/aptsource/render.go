package aptsource

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"strings"
)

// Render returns the content of a source file. ok is false if key is not a public key.
func Render(key []byte, uris, suites, components, architectures []string) (text string, ok bool) {
	lines, ok := armored(key)
	var b strings.Builder
	b.WriteString("Types: deb\n")
	for i, words := range [][]string{uris, suites, components, architectures} {
		if len(words) > 0 {
			b.WriteString([]string{"URIs", "Suites", "Components", "Architectures"}[i] + ": " + strings.Join(words, " ") + "\n")
		}
	}
	b.WriteString("Signed-By:\n")
	for _, line := range lines {
		b.WriteString(" " + cmp.Or(line, ".") + "\n") // an empty line would end the record
	}
	return b.String(), ok
}

const (
	keyBegin = "-----BEGIN PGP PUBLIC KEY BLOCK-----"
	keyEnd   = "-----END PGP PUBLIC KEY BLOCK-----"
)

// armored returns the lines of a public key as text. A binary key is converted (RFC 9580, section 6), and so are several keys, since apt
// reads one text only.
func armored(raw []byte) (lines []string, ok bool) {
	if bytes.Count(raw, []byte(keyBegin)) > 1 {
		raw = unarmored(string(raw))
	}
	if at := bytes.Index(raw, []byte(keyBegin)); at >= 0 {
		for line := range strings.Lines(string(raw[at:])) {
			if line = strings.TrimSpace(line); strings.ContainsFunc(line, func(r rune) bool { return r < ' ' || r > '~' }) {
				if len(lines) > 0 && strings.Contains(line, ": ") {
					continue // an armor header, which is UTF-8 and not part of the key
				}
				return nil, false
			}
			if lines = append(lines, line); line == keyEnd {
				return lines, true
			}
		}
		return nil, false
	}
	if len(raw) < 16 || raw[0] != 0x98 && raw[0] != 0x99 && raw[0] != 0xc6 { // the first packet is a public key
		return nil, false
	}
	lines = []string{keyBegin, ""}
	for text := base64.StdEncoding.EncodeToString(raw); text != ""; {
		length := min(64, len(text))
		lines, text = append(lines, text[:length]), text[length:]
	}
	sum := checksum(raw)
	return append(lines, "="+base64.StdEncoding.EncodeToString([]byte{byte(sum >> 16), byte(sum >> 8), byte(sum)}), keyEnd), true
}

// unarmored returns all keys of a text in binary form, or nothing if one of them is damaged.
func unarmored(text string) (raw []byte) {
	lines := strings.Split(text, "\n")
	for i := range lines {
		lines[i] = strings.TrimSpace(lines[i])
	}
	for _, block := range strings.Split(strings.Join(lines, "\n"), keyBegin)[1:] {
		block, _, _ = strings.Cut(block, keyEnd)
		_, body, _ := strings.Cut(block, "\n\n") // before the empty line are headers, such as a comment
		body, _, _ = strings.Cut(body, "\n=")    // behind it is the checksum
		key, err := base64.StdEncoding.DecodeString(body)
		if err != nil || len(key) == 0 {
			return nil
		}
		raw = append(raw, key...)
	}
	return raw
}

// checksum is the CRC-24 that older programs expect at the end of a key.
func checksum(raw []byte) uint32 {
	sum := uint32(0xb704ce)
	for _, b := range raw {
		sum ^= uint32(b) << 16
		for range 8 {
			if sum <<= 1; sum&0x1000000 != 0 {
				sum ^= 0x1864cfb
			}
		}
	}
	return sum
}
