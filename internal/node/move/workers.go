package move

import (
	"context"
	"sync"
)

// workers are the goroutines that fetch.
type workers struct {
	ctx    context.Context
	cancel context.CancelFunc
	group  sync.WaitGroup
}

func newWorkers() *workers {
	w := &workers{}
	w.ctx, w.cancel = context.WithCancel(context.Background())
	return w
}

func (w *workers) close() {
	w.cancel()
	w.group.Wait()
}
