package ansiblerun

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/app/discover"
	"gyrum.ai/app/rehearse/copyjob"
	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/inventory"
)

const proofCatalog = copyjob.WorkDir + "/catalog"

// proof is the job of the second copy.
type proof struct {
	// Files has a catalog with only the new roles, and their secrets, by path.
	Files map[string][]byte
	// Skip has the resources that would change the kernel.
	Skip []string
	// Named are paths to examine even if they do not change.
	Named []string
	// Read are the files whose content the comparison needs.
	Read []string
	// Expected only tells how long to wait for services.
	Expected inventory.Facts
}

func newProof(roles []*discover.Role, first *recording) *proof {
	p := &proof{Files: map[string][]byte{}, Named: first.named(), Expected: first.State.Facts}
	var names []string
	for _, r := range roles {
		names = append(names, r.Name)
		dir := proofCatalog + "/host-roles/" + r.Name
		p.Files[dir+".yaml"] = r.YAML()
		for _, x := range r.Resources {
			if x.Type == "sysctl" {
				p.Skip = append(p.Skip, x.ID())
			}
		}
		for name, content := range r.Files {
			p.Files[dir+"/files/"+name] = content
		}
		for path, value := range r.Secrets {
			p.Files[path] = value
		}
	}
	p.Files[proofCatalog+"/hosts/copy.yaml"] = []byte("name: copy\nroles: [" + strings.Join(names, ", ") + "]\n")
	return p
}

// apply runs an ordinary apply inside the copy and records the result.
func (p *proof) apply(tracker *hostscan.Tracker, out *recording) error {
	program, err := os.Executable()
	for path, content := range p.Files {
		err = errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, content, 0o600))
	}
	if err != nil {
		return err
	}
	var reports, messages bytes.Buffer
	cmd := exec.Command(program, "apply", "--auto-confirm", "--undo-on=never", "--rename", "--output=json",
		"--catalog="+proofCatalog, "--host=copy", "--state-dir=/var/lib/gyrum/proof")
	for _, id := range p.Skip {
		cmd.Args = append(cmd.Args, "--skip="+id)
	}
	cmd.Stdout, cmd.Stderr = &reports, &messages
	if err := cmd.Run(); err != nil {
		if out.Failures = failures(&reports); out.Failures == nil {
			why := cmp.Or(strings.TrimSpace(messages.String()), err.Error())
			out.Failures = []Finding{{Subject: "gyrum apply", Detail: why, Failed: true}}
		}
	}
	out.State.Facts = tracker.Settle(func(now inventory.Facts) bool {
		starting := slices.ContainsFunc(inventory.Compare(p.Expected, now), func(d inventory.Difference) bool {
			return d.Kind == inventory.KindUnit || d.Kind == inventory.KindPort || d.Kind == inventory.KindFirewall
		})
		answering := len(now.Unknown) <= len(p.Expected.Unknown)
		return out.Failures != nil || (!starting && answering)
	})
	out.State.Files = tracker.Disk.Final(p.Named)
	out.Contents = map[string][]byte{}
	for _, path := range p.Read {
		out.Contents[path] = []byte(hostscan.ReadText(path))
	}
	return nil
}

// failures returns the actions that failed or, if none did, the drift that remained.
func failures(reports *bytes.Buffer) (found []Finding) {
	for decoder := json.NewDecoder(reports); found == nil; {
		var report drift.Report
		if decoder.Decode(&report) != nil {
			break
		}
		for _, it := range report.Items {
			if it.Result == nil {
				found = append(found, Finding{Subject: it.Resource.ID, Detail: "the apply did not converge: " + cmp.Or(it.Blocked, it.Reason.Text)})
			} else if why := cmp.Or(it.Result.Error, it.Blocked); why != "" && it.Result.Status != drift.Applied {
				found = append(found, Finding{Subject: it.Resource.ID, Detail: "the apply failed: " + why,
					Failed: it.Result.Status != drift.Skipped, Output: text.CommandOutput(it.Result.Output)})
			}
		}
	}
	return found
}
