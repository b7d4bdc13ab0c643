package docker

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
)

// The kinds of Shared.
const Volume, Network = "volume", "network"

// Shared is how a volume or a network was created. The options of a volume may have a password, so store only a keyed digest of it.
type Shared struct {
	Driver  string
	Options map[string]string
	// Only a network has the other fields.
	Internal, Attachable, EnableIPv6 bool
	IPAM                             struct{ Config []Subnet }
}

// Subnet is a range of a network's addresses.
type Subnet struct{ Subnet, Gateway, IPRange string }

// Shared returns a volume or a network, or nil if it does not exist. Call it only after Read has found the daemon running.
func (r Reader) Shared(ctx context.Context, kind, name string) (*Shared, error) {
	ctx, cancel := context.WithTimeout(ctx, readTime)
	defer cancel()
	body, err := r.get(ctx, "/"+kind+"s/"+url.PathEscape(name))
	if errors.Is(err, errNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read Docker's %s %s: %w", kind, name, err)
	}
	var found Shared
	if json.Unmarshal(body, &found) != nil { // its error could quote an option
		return nil, fmt.Errorf("the description of Docker's %s %s is malformed", kind, name)
	}
	return &found, nil
}
