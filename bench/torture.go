package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/demes-chat/demes/bench/torture"
	"github.com/demes-chat/demes/internal/lab/group"
)

// tortureRun is "bench torture": rounds of random faults. A round that breaks a
// promise is shown at once, and the others go on.
func tortureRun(args []string) error {
	flags := flag.NewFlagSet("bench torture", flag.ExitOnError)
	kills := flags.Int("kills", 60, "how often kill -9 strikes, one member or all; other faults come in between")
	seed := flags.Uint64("seed", uint64(time.Now().Unix()), "draws the faults; each round takes the next one")
	_ = flags.Parse(args)
	dir, err := os.MkdirTemp("", "demes-torture")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	binary, err := group.Build(dir)
	if err != nil {
		return err
	}
	// An interrupted round ends because its nodes do, and tidies up.
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	var tally torture.Tally
	failed := 0
	for _, round := range torture.Rounds(*seed, *kills) {
		b := &bench{binary: binary, dir: dir}
		begin := time.Now()
		if ctx.Err() != nil {
			return errors.New("interrupted")
		}
		verdict, err := b.measure(measurement{run: func(b *bench) string {
			round.Run(b, binary, b.folder(), &tally)
			return "all promises kept"
		}})
		if err != nil {
			failed++
			verdict = err.Error()
		}
		fmt.Printf("seed %d, %d kills, %.0f s: %s\n", round.Seed, round.Kills, time.Since(begin).Seconds(), verdict)
	}
	fmt.Printf("\n%s", &tally)
	if failed > 0 {
		return fmt.Errorf("%d rounds failed", failed)
	}
	return nil
}
