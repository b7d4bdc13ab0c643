// Command pluginbuild builds the modules of every resource type into plugins/dist and exports each plugin.cue as JSON
// beside them. It also keeps plugins/dist/SHA256SUMS and plugins/manifests.jsonl up to date. Run it in the repository:
//
//	go run ./tools/pluginbuild          builds what is out of date and updates both files
//	go run ./tools/pluginbuild -check   builds what is out of date and fails if either file differs
//	go run ./tools/pluginbuild -fresh   builds everything again
//
// The same sources produce the same bytes in any folder, but only with the same Go version. dist/GOVERSION contains
// that version. Modules that were built with another version work as well, but SHA256SUMS then stays as it is. Use
// -adopt to update it for the other version.
package main

import (
	"flag"
	"fmt"
	"os"
	"runtime"
	"time"
)

func main() {
	root := flag.String("root", ".", "the repository")
	check := flag.Bool("check", false, "fail when the modules are not those of SHA256SUMS")
	fresh := flag.Bool("fresh", false, "build everything anew")
	adopt := flag.Bool("adopt", false, "write SHA256SUMS also when this Go is another version than it was made with")
	quiet := flag.Bool("q", false, "say nothing when all is well")
	jobs := flag.Int("j", runtime.GOMAXPROCS(0), "modules to build at once")
	flag.Parse()
	if flag.NArg() > 0 {
		fmt.Fprintln(os.Stderr, "pluginbuild: it takes flags only; see -help")
		os.Exit(64)
	}
	start := time.Now()
	b, err := newBuild(*root)
	if err == nil {
		if !*quiet {
			b.progress = os.Stdout
		}
		err = b.run(*jobs, *fresh)
	}
	if err == nil {
		err = b.storeRecords(*check)
	}
	var said string
	if err == nil {
		said, err = b.sums(*check, *adopt)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "pluginbuild:", err)
		os.Exit(1)
	}
	if !b.small {
		fmt.Fprintln(os.Stderr, "pluginbuild:", b.untestedNotice())
	}
	if !*quiet {
		fmt.Printf("%d modules, %d of them built anew in %.1f s; %s\n", len(b.modules), b.built, time.Since(start).Seconds(), said)
	}
}
