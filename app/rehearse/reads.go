package rehearse

// This file has the records of which files services open while they start in a rehearsal's copy,
// and of what follows from that.

// Recording is what the services of a copy have opened.
type Recording struct {
	// Unavailable is the reason why nothing could be recorded, such as a kernel without fanotify.
	Unavailable string            `json:"unavailable,omitempty"`
	Services    []RecordedService `json:"services,omitempty"`
	// Resolved has the paths that the caller asked for, with all symlinks resolved as they are in the copy.
	Resolved map[string]string `json:"resolved,omitempty"`
}

// RecordedService is the start of one service.
type RecordedService struct {
	Unit string `json:"unit"`
	// PartOf has the units whose restart also restarts this one, as postfix.service does for postfix@-.service.
	PartOf []string `json:"part_of,omitempty"`
	// Failed is set if the service did not start, so that it may have read only some of its files.
	Failed bool `json:"failed,omitempty"`
	// Environment has the paths and patterns of its EnvironmentFile= settings.
	Environment []string `json:"environment,omitempty"`
	// Files are the regular files that its processes opened, sorted by path.
	Files []OpenedFile `json:"files,omitempty"`
}

// OpenedFile is a file that a service has opened. Its path has no symlinks.
type OpenedFile struct {
	Path string `json:"path"`
	// Written is set if something in the copy has created the file or opened it for writing.
	Written bool `json:"written,omitempty"`
}

// ReadsReport is what a recording shows about a catalog.
type ReadsReport struct {
	// Unavailable is the reason why nothing could be recorded.
	Unavailable   string         `json:"unavailable,omitempty"`
	MissingInputs []MissingInput `json:"missing_inputs"`
	Unprovided    []Unprovided   `json:"unprovided"`
	// NotRestarted has the services that failed when they were started for the recording.
	NotRestarted []string `json:"not_restarted"`
}

// MissingInput has the declared resources that a service reads, although their changes neither restart nor reload it.
type MissingInput struct {
	Unit string `json:"unit"`
	// Role and Position are those of the unit's resource.
	Role     string `json:"role"`
	Position string `json:"position"`
	// Field is restart_on or reload_on. HasField is set if the resource has that list already.
	Field     string   `json:"field"`
	HasField  bool     `json:"has_field"`
	Resources []string `json:"resources"`
	// Line is the field with these resources, in YAML.
	Line string `json:"line"`
}

// Unprovided has the files that a service reads and that neither a package nor the catalog provides.
type Unprovided struct {
	Unit string `json:"unit"`
	// Role is that of the unit, if the catalog declares it.
	Role  string   `json:"role,omitempty"`
	Files []string `json:"files"`
	// Command declares the files. It is empty if they are too many to be configuration.
	Command string `json:"command,omitempty"`
}
