// Dev runs five people's nodes in one process, for work on the page: real nodes behind the real
// API server, on the store in memory and the simulated network. It prints the address of each
// person's page, and then takes commands from standard input until that ends.
//
// "npm run dev" starts it behind a server with live reload.
package main

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"
)

func main() {
	scene := flag.String("scene", "chat", "begin with `NAME`: empty, lobby, chat, or long (2,000 messages)")
	port := flag.Int("port", 0, "serve the first person at `PORT`, and the others at the next ones; 0: at any")
	origin := flag.String("origin", "", "a proxy shows the first person's page at `URL`")
	flag.Parse()
	if err := run(*scene, *port, *origin); err != nil {
		fmt.Fprintln(os.Stderr, "dev:", err)
		os.Exit(1)
	}
}

func run(scene string, port int, origin string) error {
	interrupted, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	dir, err := os.MkdirTemp("", "demes-dev")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	ended := make(chan error, 1)
	go func() { ended <- play(newStage(dir), scene, port, origin) }()
	select {
	case err = <-ended:
	case <-interrupted.Done():
	}
	return err
}

// play sets the scene and obeys standard input.
func play(s *stage, scene string, port int, origin string) error {
	defer s.close()
	if err := s.open(scene, port, origin); err != nil {
		return err
	}
	for _, p := range s.People() {
		fmt.Printf("demes: %s  %s\n", s.pages[p].address(), p.Name)
	}
	fmt.Println("\n" + help)
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		if err := s.do(strings.Fields(lines.Text())); err != nil {
			fmt.Fprintln(os.Stderr, err)
		}
	}
	return lines.Err()
}
