package imports

import (
	"io"
	"slices"
	"sync"

	"github.com/demes-chat/demes"
)

// meters holds the progress of the calls that read an export or share an import.
type meters struct {
	mu  sync.Mutex
	all []*meter // the oldest first
}

// meter is a file that counts the bytes that are read of it. Each stage of an import reads its file about once.
type meter struct {
	file     io.ReaderAt
	owner    *meters
	progress demes.ImportProgress // guarded by owner.mu
}

// start begins to measure the reads of a file. The caller must stop the meter.
func (ms *meters) start(chat demes.ChatID, stage demes.ImportStage, file io.ReaderAt, size int64) *meter {
	ms.mu.Lock()
	defer ms.mu.Unlock()
	m := &meter{file, ms, demes.ImportProgress{Chat: chat.String(), Stage: stage, Total: size}}
	ms.all = append(ms.all, m)
	return m
}

func (ms *meters) views() []demes.ImportProgress {
	ms.mu.Lock()
	defer ms.mu.Unlock()
	views := []demes.ImportProgress{}
	for _, m := range ms.all {
		views = append(views, m.progress)
	}
	return views
}

// ReadAt implements io.ReaderAt.
func (m *meter) ReadAt(p []byte, at int64) (int, error) {
	n, err := m.file.ReadAt(p, at)
	m.owner.mu.Lock()
	defer m.owner.mu.Unlock()
	m.progress.Done = min(m.progress.Done+int64(n), m.progress.Total)
	return n, err
}

// enter counts from zero, for another stage.
func (m *meter) enter(stage demes.ImportStage) {
	m.owner.mu.Lock()
	defer m.owner.mu.Unlock()
	m.progress.Stage, m.progress.Done = stage, 0
}

func (m *meter) stop() {
	m.owner.mu.Lock()
	defer m.owner.mu.Unlock()
	m.owner.all = slices.DeleteFunc(m.owner.all, func(other *meter) bool { return other == m })
}
