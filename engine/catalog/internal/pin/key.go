package pin

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"gyrum.ai/engine/catalog/internal/tree"
	"gyrum.ai/internal/format/aptsource"
)

// resolveKey is resolve for an apt key, which is also saved in the catalog. Only an update replaces a key that the catalog trusts.
func (p *pin) resolveKey(ctx context.Context, root *os.Root, answers *resolver, update bool) {
	var saved string
	content, err := tree.ReadRegular(root, p.keyFile, maxHead)
	switch {
	case err == nil:
		sum := sha256.Sum256(content)
		saved = hex.EncodeToString(sum[:])
	case !errors.Is(err, fs.ErrNotExist):
		p.Err = err
		return
	}
	if p.Old != "" && p.Old == saved && !update && p.formerSource == "" {
		p.New = p.Old
		return
	}

	found := answers.ask(ctx, p.source)
	if found.err != nil {
		p.Err = found.err
		return
	}
	_, isKey := aptsource.Render(found.head, []string{p.source.url}, []string{"./"}, nil, nil)
	trusted := p.Old
	if trusted == "" {
		trusted = saved
	}
	hasMoved := trusted != "" && trusted != found.pin
	switch {
	case !isKey || len(found.head) == maxHead:
		p.Err = errors.New("the server sent something else than a public key")
		return
	case hasMoved && !update:
		p.Err = fmt.Errorf("the key at this URL is not the one in the catalog, but has the digest %s; gyrum pin --update takes it", found.pin)
		return
	case hasMoved:
		p.Old = trusted
		p.Warning = "the key has changed; compare what gpg --show-keys " + p.keyFile + " prints with the fingerprint that its publisher gives"
	}
	p.New, p.isResolved = found.pin, true
	if saved != found.pin {
		p.key = found.head
	}
}
