package fleetplan

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"net/url"
	"path"
	"slices"
	"strings"

	"filippo.io/age/armor"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/app/ui/filediff"
	"gyrum.ai/internal/util/words"
)

// PoolStates returns the published and the approved state of a pool.
func PoolStates(ctx context.Context, c Hub, pool string) (*view.PoolStates, error) {
	states := &view.PoolStates{}
	return states, c.Get(ctx, "/infra/pools/"+url.PathEscape(pool), states)
}

// AddPools adds the published state of each pool that the approval covers as a whole. A pool that the words name is added even if that
// state is approved already, which replaces the signatures of keys that have been removed.
func AddPools(ctx context.Context, c Hub, t *approval.Text, v *view.Fleet, say func(string, ...any)) error {
	for _, pool := range v.Pools {
		if pool.Current && !slices.Contains(strings.Fields(t.Hosts), "pool:"+pool.Name) {
			continue
		}
		states, err := PoolStates(ctx, c, pool.Name)
		if err != nil {
			return err
		}
		if why := partOfPool(t, v, pool, states); why != "" {
			say("this does not approve the state for new members of pool %s: %s", pool.Name, why)
			continue
		}
		if t.Pools == nil {
			t.Pools = map[string]string{}
		}
		t.Pools[pool.Name] = approval.StateDigest(pool.Name, states.Files)
	}
	return nil
}

// partOfPool returns why a rollout would not show that the published state works on a pool, or "".
func partOfPool(t *approval.Text, v *view.Fleet, pool view.Pool, states *view.PoolStates) string {
	members := slices.DeleteFunc(slices.Clone(v.Hosts), func(h view.Host) bool { return h.Pool != pool.Name })
	if len(members) < pool.Members || len(t.Only)+len(t.Skip) > 0 {
		return "only some of its members or changes are selected; use gyrum fleet approve pool:" + pool.Name
	}
	for _, h := range members {
		switch {
		case h.State == filter.Silent || h.State == filter.New:
		case h.Digest != states.Digest:
			return h.Name + " has not checked the published catalog yet"
		case h.Blocked > 0:
			return "some changes are blocked on " + h.Name
		}
	}
	return ""
}

// ReleasedDiff compares two files of the hub by their digests. An empty digest stands for no file.
func ReleasedDiff(ctx context.Context, c Hub, name, before, after string) ([]string, error) {
	if after == "" {
		return []string{"-(removed)"}, nil
	}
	var contents [2][]byte
	for i, digest := range []string{before, after} {
		if digest == "" {
			continue
		}
		var content string
		if err := c.Get(ctx, "/files/"+url.PathEscape(digest), &content); err != nil {
			return nil, err
		}
		if contents[i] = []byte(content); fmt.Sprintf("%x", sha256.Sum256(contents[i])) != digest {
			return nil, fmt.Errorf("the hub sent other content than %s", digest)
		}
	}
	manifest := path.Dir(name) == "host-roles" // padding must not hide a resource
	if !manifest && (strings.HasSuffix(name, ".age") && bytes.HasPrefix(contents[1], []byte(armor.Header)) || !filediff.IsText(contents[0]) || !filediff.IsText(contents[1]) || len(contents[1]) > filediff.MaxSize) {
		return []string{fmt.Sprintf("+(%s, sha256:%s)", words.Count(len(contents[1]), "byte"), after)}, nil
	}
	return filediff.Between(contents[0], contents[1]), nil
}
