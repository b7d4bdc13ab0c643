package tape

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"gyrum.ai/internal/util/lazy"
	"io"
	"strconv"
	"strings"

	"github.com/klauspost/compress/zstd"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

// Limits for Read and Write.
const (
	maxSize   = 64 << 20 // of the file, and of its uncompressed text
	maxLine   = 8 << 20
	maxWindow = 8 << 20 // of the compression window
)

// zstdMagic is the start of a Zstandard frame (RFC 8878, section 3.1.1).
const zstdMagic = "\x28\xb5\x2f\xfd"

// end is the last line of a compressed tape.
type end struct {
	Exchanges int    `json:"exchanges"`
	SHA256    string `json:"sha256"`
}

// Write writes a tape as JSON lines, compressed with Zstandard. The first line is the header, followed by one line for
// each exchange. The last line has the number of exchanges and the SHA-256 digest of all lines before it, so that Read
// can detect a truncated file.
func (t *Tape) Write(w io.Writer) error {
	text, err := t.text()
	if err != nil {
		return err
	}
	last, err := json.Marshal(end{len(t.Exchanges), strings.TrimPrefix(canonical.Digest(text), "sha256:")})
	if err != nil {
		return err
	}
	z, err := zstd.NewWriter(w, zstd.WithEncoderLevel(zstd.SpeedBetterCompression), zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(maxWindow))
	if err != nil {
		return err
	}
	_, err = z.Write(append(append(text, last...), '\n'))
	return errors.Join(err, z.Close())
}

// WriteText writes a tape as plain JSON lines without the last line. People can read, compare and edit this form. Read
// accepts it too.
func (t *Tape) WriteText(w io.Writer) error {
	text, err := t.text()
	if err == nil {
		_, err = w.Write(text)
	}
	return err
}

// text returns the header and the exchanges as JSON lines.
func (t *Tape) text() ([]byte, error) {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	err := enc.Encode(t.Header)
	for _, e := range t.Exchanges {
		if err == nil {
			err = enc.Encode(e)
		}
	}
	if err == nil && b.Len() > maxSize {
		err = fmt.Errorf("tape: it would have more than %d bytes", maxSize)
	}
	return b.Bytes(), err
}

// Read reads a tape that was written by Write or WriteText, or edited by hand. It returns an error if the tape has
// another format, or if a compressed tape is damaged or truncated. Read is safe for untrusted input, because its use of
// memory is limited.
func Read(r io.Reader) (*Tape, error) {
	in := bufio.NewReader(io.LimitReader(r, maxSize))
	magic, _ := in.Peek(len(zstdMagic))
	switch {
	case len(magic) == 0:
		return nil, errors.New("tape: the file is empty")
	case string(magic) != zstdMagic:
		return finish(readLines(in, false))
	}
	z, err := zstd.NewReader(in, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxWindow), zstd.WithDecoderMaxMemory(maxSize))
	if err != nil {
		return nil, fmt.Errorf("tape: %w", err)
	}
	defer z.Close()
	return finish(readLines(io.LimitReader(z, maxSize), true))
}

func finish(t *Tape, err error) (*Tape, error) {
	if err != nil {
		return nil, fmt.Errorf("tape: %w", err)
	}
	if t.Header.Host != "" && !label().MatchString(t.Header.Host) {
		return nil, fmt.Errorf("tape: its host is named %q, and a host's name is a DNS name", t.Header.Host)
	}
	return t, nil
}

// label matches DNS labels (RFC 1123). The names of hosts in a catalog have this form.
var label = lazy.Regexp(`^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?(\.[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?)*$`)

// readLines reads the lines of a tape. If sealed is set, the last line with the checksum is required. It is optional in
// plain text, which people may edit.
func readLines(r io.Reader, sealed bool) (*Tape, error) {
	in := bufio.NewScanner(r)
	in.Buffer(make([]byte, 0, 1<<16), maxLine)
	sum := sha256.New()
	t := &Tape{}
	for n := 1; in.Scan(); n++ {
		line := in.Bytes()
		if !sealed && len(bytes.TrimSpace(line)) == 0 && n > 1 {
			continue
		}
		// Reject JSON that different readers could understand in different ways, such as duplicate names. Requests are
		// compared byte for byte, so they must be canonical.
		plain, err := canonical.Transform(line)
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", n, err)
		}
		if n == 1 {
			if err := t.readHeader(plain); err != nil {
				return nil, err
			}
			fmt.Fprintf(sum, "%s\n", line)
			continue
		}
		last, err := t.readLine(plain)
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", n, err)
		}
		if last != nil {
			if last.Exchanges != len(t.Exchanges) || last.SHA256 != hex.EncodeToString(sum.Sum(nil)) || in.Scan() {
				return nil, errors.New("it is damaged: its last line does not fit the others; delete that line of a tape that was edited")
			}
			return t, in.Err()
		}
		fmt.Fprintf(sum, "%s\n", line)
	}
	switch err := in.Err(); {
	case err != nil:
		return nil, err
	case t.Header.Format == "":
		return nil, errors.New("it ends before its first line")
	case sealed:
		return nil, errors.New("it ends too early")
	}
	return t, nil
}

func (t *Tape) readHeader(line []byte) error {
	var format struct {
		Format string `json:"format"`
		Host   any    `json:"host"`
	}
	if err := json.Unmarshal(line, &format); err != nil || format.Format == "" && format.Host == nil {
		return errors.New("it is not a tape: its first line is not a header")
	}
	version, _ := strconv.Atoi(strings.TrimPrefix(format.Format, "gyrum-tape/"))
	if err := drift.CheckVersion(version, 1); err != nil {
		return fmt.Errorf("its format is %.40q: %w", format.Format, err)
	}
	if format.Format != "" && format.Format != Format {
		return fmt.Errorf("its format is %.40q; this program reads %q", format.Format, Format)
	}
	if err := strict(line, &t.Header); err != nil {
		return fmt.Errorf("line 1: %w", err)
	}
	t.Header.Format = Format // a header without a format has the first one
	return nil
}

// readLine adds an exchange to the tape. If the line is the last line of the tape, readLine returns it instead.
func (t *Tape) readLine(line []byte) (*end, error) {
	var e struct {
		Exchange
		Exchanges *int   `json:"exchanges"`
		SHA256    string `json:"sha256"`
	}
	if err := strict(line, &e); err != nil {
		return nil, err
	}
	if e.Exchanges != nil {
		return &end{*e.Exchanges, e.SHA256}, nil
	}
	if e.Capability == "" || !isObject(e.Request) || !isObject(e.Reply) || e.SHA256 != "" {
		return nil, errors.New("an exchange has a capability, a request and a reply, which are objects")
	}
	t.Exchanges = append(t.Exchanges, e.Exchange)
	return nil, nil
}

func isObject(raw json.RawMessage) bool { return len(raw) > 0 && raw[0] == '{' }

func strict(line []byte, v any) error {
	dec := json.NewDecoder(bytes.NewReader(line))
	dec.DisallowUnknownFields()
	return dec.Decode(v)
}
