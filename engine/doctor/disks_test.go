package doctor

import "testing"

func TestADiskIsAsFullAsDfReports(t *testing.T) {
	for name, c := range map[string]struct{ all, free, available, want uint64 }{
		"an empty disk":         {1000, 1000, 950, 0},
		"no reserve":            {1000, 55, 55, 95},
		"a large reserve":       {1000, 700, 50, 86},
		"only the reserve left": {1000, 50, 0, 100},
		"a full disk":           {1000, 0, 0, 100},
		"no limit for inodes":   {0, 0, 0, 0},
		"more free than all":    {999, 1000000, 1000000, 0},
	} {
		if got := percentUsed(c.all, c.free, c.available); got != c.want {
			t.Errorf("%s: got %d %%, want %d %%", name, got, c.want)
		}
	}
}
