package drift

// State is what a check has found of a resource, in the words of its type.
type State struct {
	// Word is a short term such as installed, absent or running. It is empty if the state is unknown.
	Word string `json:"state,omitempty"`
	// Version is that of a resource that has one, such as an installed package.
	Version string `json:"version,omitempty"`
}
