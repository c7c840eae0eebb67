package store

// mutex is a lock that may be held during a wait for another connection. It is a channel because the
// virtual time of testing/synctest stops while a goroutine waits for a sync.Mutex.
type mutex chan struct{}

func newMutex() mutex { return make(mutex, 1) }

func (m mutex) Lock()   { m <- struct{}{} }
func (m mutex) Unlock() { <-m }
