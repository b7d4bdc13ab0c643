package drift

// Images is what the report of a patch of container images has in place of packages.
type Images struct {
	// Updates has each service whose tag has moved, or may have.
	Updates []ImageUpdate `json:"updates"`
	// Failing has the images of the projects that do not work, by their names with a digest.
	Failing []string `json:"failing,omitempty"`
	// HeldBack has the reason for each project of which nothing is updated, such as an image that
	// cannot be pulled. Down describes each project that does not work. Both are keyed by the ids.
	HeldBack map[string]string `json:"held_back,omitempty"`
	Down     map[string]string `json:"down,omitempty"`
	// Unknown has the requested projects that the host does not declare as up.
	Unknown []string `json:"unknown,omitempty"`
}

// ImageUpdate gives a service of a Compose project another image under the same name.
type ImageUpdate struct {
	// Resource is the project's id, and Project is its name.
	Resource string `json:"resource"`
	Project  string `json:"project"`
	Service  string `json:"service"`
	// Image is the name in the Compose files.
	Image string       `json:"image"`
	From  ImageVersion `json:"from"`
	To    ImageVersion `json:"to,omitzero"`
	// Data describes the first volume or path to which the service can write, if there is one.
	Data string `json:"data,omitempty"`
	// HeldBack is the reason why the patch does not update it.
	HeldBack string `json:"held_back,omitempty"`
}

// ImageVersion identifies an image.
type ImageVersion struct {
	// ID is Docker's id. Digest is NAME@sha256:…, by which a registry has it, or empty if the host does not know that.
	ID     string `json:"id"`
	Digest string `json:"digest,omitempty"`
}
