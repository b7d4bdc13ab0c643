package evaluate

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"gyrum.ai/internal/system/own"
)

// unused is how long the results of a host are kept after they were last used.
const unused = 30 * 24 * time.Hour

// cached remembers the results of an evaluator, in one file for each host.
type cached struct {
	Evaluator
	dir string
	// pruned is the Unix time of the last prune, which reads the entries of all hosts.
	pruned atomic.Int64
}

// Cached returns an evaluator that asks another one only for what changed. folder must belong to the user, and nobody else may
// write to it: a check believes what it contains. Without a folder nothing is remembered.
func Cached(folder string, of Evaluator) Evaluator {
	if folder == "" {
		return of
	}
	dir := filepath.Join(folder, "roles-1") // the number changes with the form of the files
	if err := os.Mkdir(dir, 0o700); err != nil && !os.IsExist(err) {
		return of
	}
	return &cached{Evaluator: of, dir: dir}
}

// Fresh returns an evaluator that remembers nothing, for a catalog that is soon deleted.
func Fresh(e Evaluator) Evaluator {
	if c, ok := e.(*cached); ok {
		return c.Evaluator
	}
	return e
}

// Evaluate implements Evaluator.
func (c *cached) Evaluate(hosts []Host) [][]Result {
	identity := c.Identity()
	out := make([][]Result, len(hosts))
	var ask []Host
	var missing [][]int // for each host in ask, the tasks without a result
	var at []int
	for i, h := range hosts {
		out[i] = make([]Result, len(h.Tasks))
		if len(h.Tasks) == 0 {
			continue
		}
		known := c.load(h.Name)
		var lacks []int
		var tasks []Task
		for j := range h.Tasks {
			result, ok := known[key(identity, &h.Tasks[j])]
			if !ok || h.Tasks[j].Settings { // settings are only for people, who ask rarely
				lacks, tasks = append(lacks, j), append(tasks, h.Tasks[j])
				continue
			}
			out[i][j] = result
		}
		if len(lacks) > 0 {
			ask, missing, at = append(ask, Host{h.Name, tasks}), append(missing, lacks), append(at, i)
		}
	}
	if len(ask) == 0 {
		return out
	}
	for n, results := range c.Evaluator.Evaluate(ask) {
		for k, j := range missing[n] {
			out[at[n]][j] = results[k]
		}
		c.store(hosts[at[n]], identity, out[at[n]])
	}
	if now := time.Now().Unix(); now-c.pruned.Load() > 3600 {
		c.pruned.Store(now)
		own.PruneCache(c.dir, unused)
	}
	return out
}

// key identifies a task and everything that its result depends on.
func key(identity string, t *Task) string {
	h := sha256.New()
	source := t.Source.Digest()
	h.Write(source[:])
	for _, text := range []string{identity, t.Source.Role, string(t.Values), string(t.Host)} {
		field(h, text)
	}
	for _, hosts := range t.Selected {
		field(h, string(hosts))
	}
	if t.Partial {
		h.Write([]byte{'p'})
	}
	return hex.EncodeToString(h.Sum(nil)[:16])
}

func (c *cached) file(host string) string {
	sum := sha256.Sum256([]byte(host))
	return filepath.Join(c.dir, hex.EncodeToString(sum[:16]))
}

// load returns the remembered results of a host by their keys.
func (c *cached) load(host string) map[string]Result {
	name := c.file(host)
	raw, err := os.ReadFile(name)
	var known map[string]Result
	if err != nil || json.Unmarshal(raw, &known) != nil {
		return nil
	}
	own.TouchCached(name)
	return known
}

// store remembers the results of a host in place of the earlier ones. A role that reached a limit is tried again next time.
func (c *cached) store(h Host, identity string, results []Result) {
	known := map[string]Result{}
	for j, r := range results {
		if !h.Tasks[j].Settings && (r.Manifest != nil || r.Incomplete || r.Wanted != nil || r.Selections != nil) {
			known[key(identity, &h.Tasks[j])] = r
		}
	}
	if raw, err := json.Marshal(known); err == nil && len(known) > 0 {
		_ = own.WriteFile(c.file(h.Name), raw) // a cache that cannot be written only costs time
	}
}
