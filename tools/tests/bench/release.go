package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
)

// releaseName is the name of an earlier gyrum, as a job and as a program on the host.
const releaseName = "gyrum-release"

// releaseCatalog has the same roles as /c, with the settings of that release's new catalogs.
const releaseCatalog = "/c-release"

// asRelease returns gyrum's job for the earlier release, which has its own state and cache.
func asRelease(own job) job {
	program := releaseName + " --cache-dir " + cacheDir + "-release"
	directories := strings.NewReplacer(stateDir, stateDir+"-release", cacheDir, cacheDir+"-release", "--catalog /c ", "--catalog "+releaseCatalog+" ")
	convert := func(script string) string {
		var lines []string
		for line := range strings.Lines(directories.Replace(script)) {
			if arguments, runsGyrum := strings.CutPrefix(line, "gyrum "); runsGyrum {
				line = program + " " + arguments
			}
			lines = append(lines, line)
		}
		return strings.Join(lines, "")
	}
	earlier := own
	earlier.Name = releaseName
	earlier.Prepare = convert(own.Prepare)
	earlier.Command = strings.Fields(convert(strings.Join(own.Command, " ")))
	return earlier
}

// reportRelease prints how gyrum's figures of a row compare with those of the earlier release, if that was measured.
func reportRelease(r row, figures []figure) {
	earlier := slices.IndexFunc(figures, func(f figure) bool { return f.Name == releaseName })
	if earlier < 0 {
		return
	}
	own := figures[slices.IndexFunc(figures, func(f figure) bool { return f.Name == "gyrum" })]
	then := figures[earlier]
	fmt.Fprintf(os.Stderr, "  %s, against the release (%.3f s, %.2f ×): time %.2f ×, CPU time %.2f ×, memory %.2f ×\n", r, then.Wall.Seconds(), then.WallTimes,
		float64(own.Wall)/float64(then.Wall), float64(own.Computing)/float64(then.Computing), float64(own.Peak)/float64(then.Peak))
}
