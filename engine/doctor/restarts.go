package doctor

import (
	"context"
	"errors"
	"strconv"
)

// Restarts returns how often systemd has restarted each loaded unit automatically since it was last started on request.
func Restarts(ctx context.Context) (map[string]int, error) {
	counts := map[string]int{}
	for name, unit := range properties(ctx, "*.service") {
		if n, err := strconv.Atoi(unit["NRestarts"]); err == nil {
			counts[name] = n
		}
	}
	if len(counts) == 0 {
		return nil, errors.New("systemctl show lists no services")
	}
	return counts, nil
}
