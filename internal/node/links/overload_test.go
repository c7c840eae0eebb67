package links

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
)

func TestDialsAndVisitsAreRateLimitedWhileTheNodeLags(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		table := NewTable(self, func() demes.Now { return demes.Now{Mono: 1 + time.Since(start).Milliseconds()} })
		c, _ := newChat(table)
		c.SetHosting(nil, []demes.DeviceID{bo}, nil)
		var passed [3]atomic.Int32
		waits := [3]func(context.Context) error{
			func(ctx context.Context) error { return table.AwaitDial(ctx, bo) },
			func(ctx context.Context) error { return table.AwaitDial(ctx, cy) },
			table.AwaitVisit,
		}
		queue := func(ctx context.Context) {
			for i, wait := range waits {
				passed[i].Store(0)
				for range 100 {
					go func() {
						if wait(ctx) == nil {
							passed[i].Add(1)
						}
					}()
				}
			}
		}
		expect := func(when string, want int32) {
			t.Helper()
			synctest.Wait()
			if voter, other, visits := passed[0].Load(), passed[1].Load(), passed[2].Load(); voter != 100 || other != want || visits != want {
				t.Errorf("%s: %d dials of a voter, %d of another member and %d visits; want 100, %d and %d", when, voter, other, visits, want, want)
			}
		}

		table.RecordLag(maxLag)
		queue(t.Context())
		expect("with a tolerable lag", 100)

		table.RecordLag(maxLag + time.Millisecond)
		queue(t.Context())
		expect("with too long a lag", overloadBurst)
		time.Sleep(4 * overloadInterval)
		expect("four intervals later", overloadBurst+4)
		time.Sleep(overloadDuration * time.Millisecond)
		expect("after the overload", 100)

		time.Sleep(time.Minute)
		table.RecordLag(time.Second)
		ctx, cancel := context.WithCancel(t.Context())
		queue(ctx)
		synctest.Wait()
		cancel()
		time.Sleep(time.Minute)
		expect("after the waiters were cancelled", overloadBurst)
	})
}
