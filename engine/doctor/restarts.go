package doctor

import "context"

// Restarts returns how often systemd has restarted each loaded service automatically since it was last started on request.
//
// Deprecated: Use [Units]. Its snapshot has the count of each unit that systemd has restarted.
func Restarts(ctx context.Context) (map[string]int, error) {
	all, err := survey(ctx, nil)
	if err != nil {
		return nil, err
	}
	counts := map[string]int{}
	for _, u := range all {
		counts[u.ID] = int(u.Restarts)
	}
	return counts, nil
}
