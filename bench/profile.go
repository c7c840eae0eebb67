package main

import (
	"context"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/demes-chat/demes/internal/lab/group"
)

// profile has all nodes of a group write down where their processor time goes, for as long
// as a part of a measurement takes. The returned function waits for the files.
func (b *bench) profile(g *group.Group, part string, lasts time.Duration) (done func()) {
	var all sync.WaitGroup
	if profiles != "" {
		for _, n := range g.Running() {
			all.Go(func() {
				raw, err := n.API().Profile(context.Background(), lasts)
				if err == nil {
					err = os.WriteFile(filepath.Join(profiles, b.name+part+"-"+filepath.Base(n.Dir)+".pprof"), raw, 0o600)
				}
				if err != nil {
					b.Logf("no profile of %s: %v", n.Name, err)
				}
			})
		}
	}
	return all.Wait
}
