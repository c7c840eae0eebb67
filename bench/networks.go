package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"

	"github.com/demes-chat/demes/bench/group"
	"github.com/demes-chat/demes/bench/networks"
)

// networksRun is "bench networks": real nodes behind routers, in namespaces.
func networksRun(args []string) error {
	flags := flag.NewFlagSet("bench networks", flag.ExitOnError)
	short := flags.Bool("short", false, "only the scenes that take few seconds")
	keep := flags.String("keep", "", "a folder for the nodes' data and logs, which stays")
	flags.Usage = func() {
		fmt.Fprintln(os.Stderr, "go run ./bench networks [-short] [-keep FOLDER] [SCENE…]")
		flags.PrintDefaults()
		for _, name := range networks.Names(false) {
			fmt.Fprintf(os.Stderr, "  %-10s %s\n", name, networks.About(name))
		}
	}
	_ = flags.Parse(args)
	if err := networks.Ready(); err != nil {
		fmt.Println("networks: skipped:", err)
		return nil
	}
	dir := *keep
	if dir == "" {
		made, err := os.MkdirTemp("", "demes-networks")
		if err != nil {
			return err
		}
		defer func() { _ = os.RemoveAll(made) }()
		dir = made
	}
	binary, err := group.Build(dir)
	if err != nil {
		return err
	}
	names := flags.Args()
	if len(names) == 0 {
		names = networks.Names(*short)
	}
	fmt.Print(networks.Heading)
	failed := 0
	for _, name := range names {
		steps, err := networks.Run(name, binary, filepath.Join(dir, name))
		if err := errors.Join(err, networks.Print(os.Stdout, steps)); err != nil {
			return err
		}
		for _, step := range steps {
			if !step.Works && !step.Skipped {
				failed++
			}
		}
	}
	if failed > 0 {
		return fmt.Errorf("%d steps do not work", failed)
	}
	return nil
}
