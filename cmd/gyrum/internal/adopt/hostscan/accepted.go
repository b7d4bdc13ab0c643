package hostscan

// AcceptsLoss reports whether the accepted differences of a host record, which are reasons by pattern, name some data or a directory above it.
func AcceptsLoss(accepted map[string]string, path string) bool {
	var ids []Difference
	for _, name := range append(Parents(path), path) {
		ids = append(ids, Difference{ID: "data:" + name})
	}
	var c Comparison
	c.accept(ids, accepted)
	return len(c.Accepted) > 0
}
