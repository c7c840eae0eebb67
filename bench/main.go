// Bench measures real nodes on this machine: the binary itself, through its
// command line and local API, as docs/benchmarks.md has it.
//
//	go run ./bench                 everything, about two hours; more than one of them is idle
//	go run ./bench -only failover  what begins with that name
//	go run ./bench -only headline  the README's figures
//	go run ./bench -against HEAD~3 beside the program of that commit, with ratios
//	go run ./bench sweep           every route and command, on a usual profile and a large one; see -help
//	go run ./bench torture         random faults, and a verdict; see -help
//	go run ./bench networks        real nodes behind routers; see -help
//	go run ./bench sleep           the scenes about silence and sleep, side by side; see -help
//	go run ./bench mail            what mailboxes cost a relay, and how fast they are; see -help
//	go run ./bench outside         two people at home, in mobile networks and in an office; see -help
//	go run ./bench succession      the host follows a change of delays; see -help
//	go run ./bench calls           calls in real browsers, over slow and lossy lines; see -help
//
// It prints a Markdown table. Nothing here passes or fails by its numbers; a
// measurement whose messages do not all settle, in the same order everywhere,
// has none.
package main

import (
	"flag"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/demes-chat/demes/bench/calls"
	"github.com/demes-chat/demes/bench/sweep"
	"github.com/demes-chat/demes/internal/lab/group"
)

// measurement is one named thing to measure, with the aim of the design.
type measurement struct {
	name string
	what string
	aim  string
	run  func(*bench) string
}

// The sizes of what is measured: large enough that a percentile means
// something, small enough that everything takes some minutes.
const (
	trips          = 500              // single messages, one after the other
	loadDuration   = 10 * time.Second // sustained sending
	steadyInterval = time.Second / 20 // between two messages in a very busy chat
	talkInterval   = 3 * time.Second  // and in a conversation
	talkDuration   = 30 * time.Second
	loadClients    = 16 // senders per node
	kills          = 20
	stops          = 5
	leaves         = 10
	awayMessages   = 10_000
	idleDuration   = 10 * time.Minute // members report their round trips once in this time
	idleChats      = 100
	starts         = 10
	failoverWarms  = 100 // messages before a host is killed, so that the chat is active
)

var measurements = []measurement{
	{"delivery", fmt.Sprintf("send → delivered at all three, %d messages one by one", trips), "two hops + < 1 ms per hop", func(b *bench) string { return b.delivery(3) }},
	{"settle", fmt.Sprintf("send → settled at its author, %d messages one by one", trips), "one more council round trip + one sync", func(b *bench) string { return b.settle(3) }},
	{"delivery-10", "send → delivered at all ten, the same", "≤ 4 ms", func(b *bench) string { return b.delivery(10) }},
	{"settle-10", "send → settled at its author, one of ten, the same", "≤ 6 ms", func(b *bench) string { return b.settle(10) }},
	{"throughput-3", fmt.Sprintf("settled messages per second, 3 nodes, %d senders each, %s", loadClients, loadDuration), "≥ 2,500/s", func(b *bench) string { return b.throughput(3) }},
	{"throughput-10", fmt.Sprintf("the same with 10 nodes, %d senders each", loadClients), "≥ 800/s", func(b *bench) string { return b.throughput(10) }},
	{"steady-3", fmt.Sprintf("processor time, 3 nodes, 20 messages/s for %s", loadDuration), "near the floor", func(b *bench) string { return b.steady(3, steadyInterval, loadDuration) }},
	{"steady-10", "the same with 10 nodes", "near the floor", func(b *bench) string { return b.steady(10, steadyInterval, loadDuration) }},
	{"floor", "steady-3 for a program that only sends, signs and syncs", "–", steadyFloor},
	{"talk-3", fmt.Sprintf("processor time, 3 nodes, a message every %s", talkInterval), "–", func(b *bench) string { return b.steady(3, talkInterval, talkDuration) }},
	{"talk-10", "the same with 10 nodes", "–", func(b *bench) string { return b.steady(10, talkInterval, talkDuration) }},
	{"failover-kill", fmt.Sprintf("host killed (kill -9), %d times", kills), "p50 < 0.2 s", failoverKill},
	{"failover-silent", "host killed or frozen after 90 s of silence", "watched: killed < 1 s, frozen < 3 s", failoverSilent},
	{"failover-stop", fmt.Sprintf("host stopped (SIGSTOP), %d times, in a new group each", stops), "p50 < 0.6 s", failoverStop},
	{"failover-leave", fmt.Sprintf("host leaves (SIGTERM), %d times", leaves), "no gap", failoverLeave},
	{"catch-up", fmt.Sprintf("back after %d messages: start → all of them settled here", awayMessages), "≤ 1 s", catchUp},
	{"idle-1", fmt.Sprintf("idle, one live chat of three, %s", idleDuration), "≤ 20 MB private, ≤ 0.2 % of a core", func(b *bench) string { return b.idle(1) }},
	{"idle-100", fmt.Sprintf("idle, %d live chats of three, %s each with 3, 2 and 1 online", idleChats, idleDuration), "≤ 70 MB private, ≤ 0.2 % of a core", func(b *bench) string { return b.idle(idleChats) }},
	{"many-3", "one chat of 3: joining at once, 20 messages/s, silence", "near the floor", func(b *bench) string { return b.many(3) }},
	{"many-25", "the same with 25", "near the floor", func(b *bench) string { return b.many(25) }},
	{"many-50", "the same with 50", "all in within 10 s", func(b *bench) string { return b.many(50) }},
	{"crowd-100", "one chat of 100 nodes in one process: joining, a message, a read mark", "–", func(b *bench) string { return b.crowd(100) }},
	{"crowd-250", "the same with 250", "≤ 70 KB for a read mark", func(b *bench) string { return b.crowd(250) }},
	{"ready", fmt.Sprintf("start → ready, new profile and one with a chat, %d times each", starts), "< 0.5 s", ready},
	{"start", fmt.Sprintf("processor time of a start with %d messages, against %d", longHistory, shortHistory), "≤ 1.5 times", startWithHistory},
	{"file", "1 GB from one node to another", "constant memory", file},
	{"pictures", "memory for three PNGs of 30 megapixels, with a mailbox", "≤ 314 MB", largePictures},
	{"small-files", fmt.Sprintf("%d files of 1 KB: first upload → at three more members", smallFiles), "the speed of the line", spreadSmallFiles},
	{"one-more-file", fmt.Sprintf("processor time for a file after %d, against after %d", manyFiles, fewFiles), "≤ 1.5 times", oneMoreFile},
	{"export", fmt.Sprintf("memory for exporting %d messages", exportMessages), "≤ 150 MB", exportAll},
	{"server", "a server with 32 chats and 200 readers, at 10,000 and 100,000 notes", "≤ 256 MB; a query ≤ 2 times", serverLoad},
	{"family", "a server with 300 chats and 60 linked browsers", "a guest ≤ 5 s; ≤ 400 MB", familyLoad},
	{"groups", "a server with 10 and with 100 groups of 20 phones", "≤ 10 times", groupsLoad},
	{"past", fmt.Sprintf("processor time for an imported past of %d messages, against %d", longPast, shortPast), "≤ 12 times, < 250 MB", importedPast},
	{"disk", fmt.Sprintf("disk per message, %d messages", diskMessages), "–", disk},
	{"folder", "importing a folder of 5 GB", "< 250 MB", importedFolder},
	{"size", "binary, stripped (-trimpath -ldflags='-s -w')", "≤ 54 MB", size},
}

// bench is one run: the group's Reporter, and where its data goes.
type bench struct {
	group.Panicker
	name   string // of the measurement
	binary string
	dir    string
	groups []*group.Group

	cleanups []func()
	figures  []figure // what it has found, for comparisons
}

func main() {
	programs := map[string]func([]string) error{
		"torture": tortureRun, "networks": networksRun, "sleep": sleepRun, "succession": successionRun, "floor-node": floorRun,
		"mail": mailRun, "outside": outsideRun, "sweep": sweep.Main, "calls": calls.Main, calls.PlayerCommand: calls.Play,
	}
	if len(os.Args) > 1 && programs[os.Args[1]] != nil {
		if err := programs[os.Args[1]](os.Args[2:]); err != nil {
			fmt.Fprintln(os.Stderr, "bench:", err)
			os.Exit(1)
		}
		return
	}
	only := flag.String("only", "", "measure only these: names or their beginnings, separated by commas; headline stands for those in the README")
	list := flag.Bool("list", false, "list the names")
	verbose := flag.Bool("v", false, "print every single time")
	flag.StringVar(&profiles, "profile", "", "write processor profiles of all nodes into this folder")
	flag.BoolVar(&withMailbox, "mailbox", false, "give the chats a mailbox, so that their voters sign the log")
	against := flag.String("against", "", "compare with the programs of these commits, separated by commas")
	rounds := flag.Int("rounds", 3, "how often -against measures each program")
	flag.Parse()
	if *list {
		for _, m := range measurements {
			fmt.Printf("%-15s %s\n", m.name, m.what)
		}
		return
	}
	printTimes = *verbose
	if err := run(*only, *against, max(*rounds, 1)); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

// profiles is where processor profiles go; none are taken without it.
var profiles string

// printTimes makes times print themselves, to see what a percentile hides.
var printTimes bool

// headline lists the measurements that the README quotes.
const headline = "delivery,throughput-3,failover-kill,failover-silent,idle-1"

// choose returns the measurements in a list of names. If none has a name, it stands for all that
// begin with it.
func choose(list string) (chosen []measurement, err error) {
	list = strings.ReplaceAll(list, "headline", headline)
	for name := range strings.SplitSeq(list, ",") {
		found := slices.DeleteFunc(slices.Clone(measurements), func(m measurement) bool { return !strings.HasPrefix(m.name, name) })
		if len(found) == 0 {
			return nil, fmt.Errorf("nothing is named %s…: see -list", name)
		}
		if i := slices.IndexFunc(found, func(m measurement) bool { return m.name == name }); i >= 0 {
			found = found[i : i+1]
		}
		chosen = append(chosen, found...)
	}
	return chosen, nil
}

func run(only, against string, rounds int) error {
	chosen, err := choose(only)
	if err != nil {
		return err
	}
	if profiles != "" {
		if err := os.MkdirAll(profiles, 0o755); err != nil {
			return err
		}
	}
	dir, err := os.MkdirTemp("", "demes-bench")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	binary, err := group.Build(dir)
	if err != nil {
		return err
	}
	fmt.Printf("%s/%s, %d cores, %s, load %s\n\n", runtime.GOOS, runtime.GOARCH, runtime.NumCPU(), runtime.Version(), load())
	if against != "" {
		return compare(chosen, dir, binary, strings.Split(against, ","), rounds)
	}
	fmt.Println("| name | what | aim | measured |\n|---|---|---|---|")
	failed := 0
	for _, m := range chosen {
		b := &bench{name: m.name, binary: binary, dir: dir}
		result, err := b.measure(m)
		if err != nil {
			failed++
			result = "failed"
			fmt.Fprintf(os.Stderr, "%s: %v\n", m.name, err)
		}
		fmt.Printf("| %s | %s | %s | %s |\n", m.name, m.what, m.aim, result)
	}
	if failed > 0 {
		return fmt.Errorf("%d measurements failed", failed)
	}
	return nil
}

// measure runs one measurement and ends its nodes.
func (b *bench) measure(m measurement) (result string, err error) {
	defer func() {
		for _, g := range b.groups {
			g.Close()
		}
		for _, cleanup := range b.cleanups {
			cleanup()
		}
		b.cleanups = nil
	}()
	defer group.CatchFatal(&err)
	return m.run(b), nil
}

// live starts n nodes and their chat.
func (b *bench) live(n int) *group.Group {
	g := b.group()
	g.Open(n)
	g.Start()
	if withMailbox {
		b.openMailbox(g)
	}
	return g
}

// group is a group without nodes.
func (b *bench) group() *group.Group {
	g := group.New(b, b.binary, b.folder())
	b.groups = append(b.groups, g)
	return g
}

// folder is a new one, for the data of a group.
func (b *bench) folder() string {
	dir, err := os.MkdirTemp(b.dir, "group")
	b.must(err)
	return dir
}

// must ends the measurement if there is an error.
func (b *bench) must(err error) {
	if err != nil {
		b.Fatalf("%v", err)
	}
}

// Logf is for group.Reporter.
func (b *bench) Logf(format string, args ...any) { fmt.Fprintf(os.Stderr, format+"\n", args...) }
