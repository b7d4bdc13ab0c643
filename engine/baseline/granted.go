package baseline

import (
	"encoding/json"
	"slices"

	"gyrum.ai/internal/drift"
)

// Granted is the access that the declarations of a user have given so far. Its fields are added to
// the user's entry in Declared.Access.
type Granted struct {
	Groups []string `json:"x-groups,omitempty"`
	// Password is AnyPassword, or a digest of the salted hash, which reveals nothing without the
	// salt.
	Password string `json:"x-password,omitempty"`
}

// AnyPassword stands for a declared password whose hash has not been seen.
const AnyPassword = "any"

// GrantedBy returns the access of a user's entry, including what its declaration gives.
func GrantedBy(entry json.RawMessage) Granted {
	var stored struct {
		Granted
		DeclaredGroups   []string        `json:"groups"`
		DeclaredPassword json.RawMessage `json:"password"`
	}
	_ = json.Unmarshal(entry, &stored) // a user without an entry has been given nothing

	granted := stored.Granted
	granted.Groups = slices.Compact(slices.Sorted(slices.Values(append(granted.Groups, stored.DeclaredGroups...))))
	if granted.Password == "" && stored.DeclaredPassword != nil {
		granted.Password = AnyPassword
	}
	return granted
}

// Covers reports whether the access includes all that a user's declaration gives.
func (g Granted) Covers(user *drift.Resource) bool {
	declared := GrantedBy(user.View)
	isNew := func(group string) bool { return !slices.Contains(g.Groups, group) }
	return !slices.ContainsFunc(declared.Groups, isNew) && (declared.Password == "" || g.Password != "")
}

// Record returns the entry of Declared.Access for a user with this access.
func (g Granted) Record(user *drift.Resource) json.RawMessage {
	members := map[string]json.RawMessage{}
	added, _ := json.Marshal(g) // it has only strings
	_ = json.Unmarshal(added, &members)
	if len(members) == 0 || json.Unmarshal(user.View, &members) != nil {
		return user.View
	}

	record, _ := json.Marshal(members) // they were decoded from JSON
	return record
}
