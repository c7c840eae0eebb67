package rounds

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestAJobThatHangsHoldsUpNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var hung, other atomic.Int32
		r := New()
		r.Start(Config{HandleMailed: func(context.Context) bool { return true }, OnOver: func() {}, Jobs: []func(context.Context){
			func(ctx context.Context) { hung.Add(1); <-ctx.Done() },
			func(context.Context) { other.Add(1) },
		}})
		defer r.Close()
		round := r.Request()
		time.Sleep(time.Minute)
		if hung.Load() != 1 {
			t.Errorf("the job that hangs was started %d times", hung.Load())
		}
		if other.Load() < int32(time.Minute/interval) {
			t.Errorf("the other job ran only %d times in a minute", other.Load())
		}
		if !r.IsOver(round) {
			t.Error("the round is not over")
		}
	})
}

func TestARoundIsNotOverWhileAMailedFrameIsLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var isDone, isNotified atomic.Bool
		r := New()
		r.Start(Config{HandleMailed: func(context.Context) bool { return isDone.Load() }, OnOver: func() { isNotified.Store(true) }})
		defer r.Close()
		round := r.Request()
		for _, want := range []bool{false, true} {
			isDone.Store(want)
			time.Sleep(time.Minute)
			if r.IsOver(round) != want || isNotified.Load() != want {
				t.Errorf("all is handled: %t, the round is over: %t, and that was reported: %t", want, r.IsOver(round), isNotified.Load())
			}
		}
	})
}
