package member

import (
	"errors"
	"fmt"
	"os"

	"gyrum.ai/app/protocol/signature"
	"gyrum.ai/engine/catalog"
)

// SignersFile has the keys whose signatures this host accepts. ssh-keygen(1) describes its format under ALLOWED SIGNERS.
const SignersFile = "/etc/gyrum/signers"

// ReadSigners returns whose signatures this host accepts.
func ReadSigners(file string) (signature.Signers, error) {
	raw, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	signers, err := signature.ParseStored(catalog.UTF8(raw))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	if len(signers) == 0 {
		return nil, errors.New(file + " has no keys, so this host accepts nothing")
	}
	return signers, nil
}
