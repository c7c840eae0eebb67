// Package sweep times every route, command and main action of the page on a usual profile and on one of ten times its size, and lists the worst
// first (docs/benchmarks.md#the-sweep). It reads the routes and commands from the program, so a new one joins by itself.
package sweep

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/demes-chat/demes/internal/lab/group"
)

const (
	// repeats is how often a quick action runs. Its time is the median.
	repeats = 5
	// slowAction is the time above which an action runs only once.
	slowAction = 200 * time.Millisecond
)

// results are the processor times of the actions on one profile, by name.
type results struct {
	times   map[string]time.Duration
	untimed []string // what needs a sample, or is refused in this scene
}

// Main runs the sweep with the arguments of its command line.
func Main(args []string) error {
	flags := flag.NewFlagSet("sweep", flag.ExitOnError)
	seed := flags.Uint64("seed", 1, "draws the texts, replies, reactions and files")
	binary := flags.String("binary", "", "measure this program instead of building one")
	profiles := flags.String("profile", "", "write processor profiles of the large steps into this folder")
	_ = flags.Parse(args) // it exits on an error
	dir, err := os.MkdirTemp("", "demes-sweep")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	if *binary == "" {
		if *binary, err = group.Build(dir); err != nil {
			return err
		}
	}
	var all [2]results
	for i, scale := range []int{1, 10} {
		s := &scene{binary: *binary, profiles: *profiles, results: results{times: map[string]time.Duration{}}}
		if err := s.run(dir, scale, *seed); err != nil {
			return err
		}
		all[i] = s.results
	}
	printTable(all[0], all[1])
	return nil
}

func printTable(usual, large results) {
	names := slices.SortedFunc(maps.Keys(large.times), func(a, b string) int {
		return cmp.Or(cmp.Compare(large.times[b], large.times[a]), cmp.Compare(a, b))
	})
	fmt.Println("| processor time | usual, ms | ten times, ms | ratio |\n|---|--:|--:|--:|")
	for _, name := range names {
		small, big := usual.times[name].Seconds()*1000, large.times[name].Seconds()*1000
		fmt.Printf("| %s | %.1f | %.1f | %.1f |\n", name, small, big, big/small)
	}
	fmt.Printf("\nNot timed, for lack of a sample or because this scene refuses it (%d): %s\n", len(large.untimed), strings.Join(large.untimed, "; "))
}

// measure records the median processor time of an action: that of the node, and what the action returns for its own
// process. An action that fails at once is listed as untimed.
func (s *scene) measure(name string, action func() (time.Duration, error)) {
	var times []time.Duration
	for range repeats {
		before := s.node.ProcessorTime()
		own, err := action()
		if err != nil {
			break
		}
		times = append(times, own+s.node.ProcessorTime()-before)
		if times[0] > slowAction {
			break
		}
	}
	if len(times) == 0 {
		s.untimed = append(s.untimed, name)
		return
	}
	slices.Sort(times)
	s.times[name] = times[len(times)/2]
}
