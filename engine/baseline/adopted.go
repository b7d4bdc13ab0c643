package baseline

import (
	"errors"
	"maps"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// Adopted lists what adopt has declared. It is apart from the baseline, because every check reads it.
type Adopted struct {
	// Host is the host record that got the resources.
	Host string `json:"host"`
	// Things has them by the ids of their resources.
	Things map[string]Thing `json:"things"`
}

// Thing is what an adopted resource manages.
type Thing struct {
	// Kind and Name are empty for a part of something else, such as a line.
	Kind drift.ThingKind `json:"kind,omitempty"`
	Name string          `json:"name,omitempty"`
	// Listed is set once a cleanup has reported that the catalog has dropped the resource.
	Listed bool `json:"listed,omitempty"`
}

// ThingOf returns what a resource manages. It reports false if nothing would be left without the resource, as for a command or
// for something that is declared absent.
func ThingOf(r *drift.Resource) (Thing, bool) {
	state := r.Text("state")
	kind, name := r.Owned()
	if state == "absent" || state == "stopped" || state == "" && name == "" || r.ImpliedBy != nil {
		return Thing{}, false
	}
	if r.Traits().Shared {
		return Thing{}, true
	}
	return Thing{Kind: kind, Name: name}, true
}

// ReadAdopted returns what adopt has declared on a host.
func ReadAdopted(system fsys.ReadFS, stateDir string) (*Adopted, error) {
	a := &Adopted{}
	if _, err := state.Adopted.Read(files.Own(system), stateDir, a); err != nil {
		return nil, err
	}
	if a.Things == nil {
		a.Things = map[string]Thing{}
	}
	return a, nil
}

// UpdateAdopted is like Update for what adopt has declared.
func UpdateAdopted(system fsys.FS, stateDir string, change func(*Adopted)) error {
	defer state.LockDir(stateDir)()
	a, err := ReadAdopted(system, stateDir)
	if errors.Is(err, drift.ErrNewer) {
		return err
	}
	if err != nil {
		a = &Adopted{Things: map[string]Thing{}}
	}
	host, things := a.Host, maps.Clone(a.Things)
	change(a)
	if maps.Equal(a.Things, things) && (a.Host == host || len(things) == 0) {
		return nil
	}
	return state.Adopted.Write(files.WritableOwn(system), stateDir, a)
}
