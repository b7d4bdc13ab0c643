package guest

// Join joins two texts with a separator. When one of them is empty it returns the other.
func Join(a, separator, b string) string {
	if a == "" || b == "" {
		return a + b
	}
	return a + separator + b
}

// Words joins texts with commas.
func Words(texts []string) string { return joinAll(texts, ", ") }

// joinAll is Join for any number of texts. A loop with Join would copy the whole text in each round.
func joinAll(texts []string, separator string) string {
	var all []byte
	for _, t := range texts {
		if len(all) > 0 && t != "" {
			all = append(all, separator...)
		}
		all = append(all, t...)
	}
	return string(all)
}
