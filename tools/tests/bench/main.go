// Command bench compares gyrum with other tools. Each workload is described once and written for all of them. The tools run in
// turn on one real host, whose state is verified after every run. The results are medians and ratios; docs/dev/performance.md has
// the method. With -set commands it measures instead how every command of gyrum grows.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"time"

	"gyrum.ai/tools/tests/realhost"
)

func main() {
	rounds := flag.Int("rounds", 5, "how often each command runs; the medians are printed")
	set := flag.String("set", "",
		"measure only this table: commands, first-run, everyday, growth, or tutorial, whose only peer is ansible")
	only := flag.String("only", "",
		"measure only the rows whose \"POLICY: TASK\" or command matches this regular expression")
	peers := flag.String("peers", "cf-agent,floor", "the tools beside gyrum, of cf-agent, floor, puppet and ansible; the last two are slow")
	write := flag.Bool("write", false, "replace the measured tables in docs/dev/performance.md; needs an idle machine")
	binary := flag.String("gyrum", "bin/gyrum", "the program")
	release := flag.String("release", "",
		"the gyrum of an earlier release, or its directory; it is measured in the same rounds")
	starting := flag.Bool("start", false, "measure how long gyrum takes to start; needs neither root nor a host")
	seed := flag.Uint64("seed", 1, "for -set commands: selects the generated catalog and host")
	sizes := flag.String("sizes", "1,10", "for -set commands: one or two sizes, as multiples of a small team's")
	limit := flag.Duration("limit", time.Minute, "for -set commands: ends a command that takes longer")
	rebuild := flag.Bool("fresh", false, "measure gyrum rehearse --fresh for the nginx example, with a cached base; needs a Debian mirror")
	inside := flag.Bool("measure", false, "used within the host: measures the commands that standard input lists")
	least := flag.String("floor", "", "used within the host: makes only the necessary calls of a check or an apply")
	flag.Parse()
	if info, err := os.Stat(*release); err == nil && info.IsDir() {
		*release = filepath.Join(*release, "gyrum")
	}

	s := &session{}
	os.Exit(s.run(func() {
		switch {
		case *rounds < 1 || flag.NArg() > 0:
			s.Fatal("-rounds must be at least 1, and there are no arguments; see -help")
		case *inside:
			s.measure()
		case *least != "":
			s.check(floor(*least))
		case *starting:
			s.start(*binary, *release)
		case *set == "commands":
			s.commands(survey{
				binary: *binary, release: *release, only: *only, sizes: *sizes,
				seed: *seed, rounds: *rounds, limit: *limit, write: *write,
			})
		case *rebuild:
			s.fresh(*binary, *rounds)
		default:
			pattern, err := regexp.Compile(*only)
			s.check(err)
			tables, err := selectRows(*set, pattern)
			s.check(err)
			if *set == "tutorial" {
				*peers = "ansible"
			}
			chosen, err := selectTools(*peers)
			s.check(err)
			if why := realhost.Missing(); why != "" {
				s.Fatal(why)
			}
			if *write {
				s.needIdle(idleBefore)
			}
			b := boot(s, *binary, *release, *rounds, chosen)
			for _, t := range tables {
				text := b.table(t)
				fmt.Print("\n", text)
				if *write {
					s.publish(t.name, text)
				}
			}
		}
	}))
}

// measure runs the jobs that standard input lists and prints their figures, both as JSON.
func (s *session) measure() {
	var j jobs
	s.check(json.NewDecoder(os.Stdin).Decode(&j))
	figures, err := measure(j)
	s.check(err)
	s.check(json.NewEncoder(os.Stdout).Encode(figures))
}

func (s *session) check(err error) {
	if err != nil {
		s.Fatal(err)
	}
}
