package release

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"gyrum.ai/engine/catalog"
)

// Guards has the guard of each host. A host that is missing has the zero guard: no enforced role and no freeze.
type Guards map[string]catalog.Guard

// guardGroup is an element of GuardsFile. Most hosts share their guard with many others.
type guardGroup struct {
	Guard catalog.Guard `json:"guard"`
	Hosts []string      `json:"hosts"`
}

// encode returns the content of GuardsFile, or nil if all guards are zero.
func (g Guards) encode() []byte {
	var groups []guardGroup
	index := map[string]int{}
	for _, host := range slices.Sorted(maps.Keys(g)) {
		key, _ := json.Marshal(g[host]) // only strings
		if string(key) == "{}" {
			continue
		}
		i, found := index[string(key)]
		if !found {
			i, index[string(key)] = len(groups), len(groups)
			groups = append(groups, guardGroup{Guard: g[host]})
		}
		groups[i].Hosts = append(groups[i].Hosts, host)
	}
	if groups == nil {
		return nil
	}
	raw, _ := json.Marshal(groups)
	return raw
}

// ReadGuards returns the guards that the policy pins. fetch returns the file with a SHA-256.
func (p Policy) ReadGuards(fetch func(sha256 string) ([]byte, error)) (Guards, error) {
	if p.Guards == "" {
		return nil, nil
	}
	raw, err := fetch(p.Guards)
	if err == nil && sum(raw) != p.Guards {
		err = errors.New("the content does not match the signed digest")
	}
	var groups []guardGroup
	if err == nil {
		err = json.Unmarshal(raw, &groups)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", GuardsFile, err)
	}
	guards := Guards{}
	for _, group := range groups {
		for _, host := range group.Hosts {
			guards[host] = group.Guard
		}
	}
	return guards, nil
}

func sum(raw []byte) string { return fmt.Sprintf("%x", sha256.Sum256(raw)) }
