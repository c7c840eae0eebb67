package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/lab/group"
	"github.com/demes-chat/demes/internal/ledger"
)

// idle measures three nodes that share so many live chats and say nothing. With many chats, it does so
// again after one of them has gone offline, and after two have.
func (b *bench) idle(chats int) string {
	if _, err := os.Stat("/proc/self/stat"); err != nil {
		return "this system has no /proc"
	}
	g := b.live(3)
	if chats == 1 { // its few renewals of keys hardly count
		return b.silence(g)
	}
	for i := 1; i < chats; i++ {
		g.Another(fmt.Sprint("Chat ", i))
	}
	b.Logf("%s: waiting %s until all members have renewed their keys", b.name, renewed)
	<-time.After(renewed)
	var results []string
	for _, n := range slices.Backward(g.Nodes) {
		results = append(results, b.silence(g))
		n.Kill()
	}
	return strings.Join(results, "; ")
}

// silence measures the nodes that run, after their last messages.
func (b *bench) silence(g *group.Group) string {
	nodes := g.Running()
	online := fmt.Sprintf("%d online", len(nodes))
	for _, n := range nodes {
		n.Send("then silence, with " + online)
	}
	<-time.After(idleDelay)
	defer b.profile(g, fmt.Sprint("-", len(nodes)), idleDuration)()
	var before []float64
	for _, n := range nodes {
		before = append(before, n.ProcessorTime().Seconds())
	}
	begin := time.Now()
	<-time.After(idleDuration)
	var privateMB, residentMB, worstCPU float64
	for i, n := range nodes {
		worstCPU = max(worstCPU, 100*(n.ProcessorTime().Seconds()-before[i])/time.Since(begin).Seconds())
		privateMB = max(privateMB, b.memoryMB(n.PID(), "RssAnon:"))
		residentMB = max(residentMB, b.memoryMB(n.PID(), "VmRSS:"))
	}
	return fmt.Sprintf("%s: %.0f MB private, %.0f MB with the program file, %.2f %% of a core (the worst node)",
		online, b.record(online+", private MB", privateMB), residentMB, b.record(online+", % of a core", worstCPU))
}

// renewed is when the last of three members has renewed its keys. A chat takes one renewal in RefreshGap.
const renewed = (keys.FirstRefreshDelay + keys.RefreshJitter + 2*ledger.RefreshGap) * time.Millisecond

// idleDelay is how long a group gets to become idle: a chat is active, and its council's heartbeats are fast, for
// a minute after its last message. It goes idle a little later.
const idleDelay = 80 * time.Second

// memoryMB returns a line of what the system says about a process: "VmRSS:" is its resident memory,
// "RssAnon:" the private part of that, and "VmHWM:" the most that was ever resident.
func (b *bench) memoryMB(pid int, line string) float64 {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		b.Fatalf("%v", err)
	}
	for text := range strings.Lines(string(status)) {
		if value, is := strings.CutPrefix(text, line); is {
			kB, _ := strconv.ParseFloat(strings.Fields(value)[0], 64)
			return kB * 1024 / 1e6
		}
	}
	return 0
}

// ready measures from the start of the process to its first line.
func ready(b *bench) string {
	var fresh, again times
	for range starts {
		g := b.group()
		begin := time.Now()
		n := g.Add("--open-lobby")
		fresh = append(fresh, time.Since(begin))
		n.Kill()
		begin = time.Now()
		n.Start()
		again = append(again, time.Since(begin))
		n.Kill()
	}
	return fmt.Sprintf("new: %s; with a chat: %s", b.recordMedian("new", fresh), b.recordMedian("with a chat", again))
}

// size builds the binary as it is given to users.
func size(b *bench) string {
	out := filepath.Join(b.dir, "stripped")
	command := exec.Command("go", "build", "-trimpath", "-ldflags=-s -w", "-o", out, "github.com/demes-chat/demes/cmd/demes")
	command.Env = append(os.Environ(), "CGO_ENABLED=0")
	if text, err := command.CombinedOutput(); err != nil {
		b.Fatalf("build: %v\n%s", err, text)
	}
	info, err := os.Stat(out)
	if err != nil {
		b.Fatalf("%v", err)
	}
	return fmt.Sprintf("%.1f MB", b.record("MB", float64(info.Size())/1e6))
}

// load is what else this machine does.
func load() string {
	text, err := os.ReadFile("/proc/loadavg")
	if err != nil {
		return "unknown"
	}
	return strings.Fields(string(text))[0]
}
