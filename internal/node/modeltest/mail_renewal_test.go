package modeltest

import "testing"

// epochs has a device visit, and returns how many commits it has applied.
func (w *mailWorld) epochs(d *device) (epoch uint64) {
	w.during(d, func() { epoch = d.view().Epoch })
	return epoch
}

func TestMailRenewsKeysInShortVisits(t *testing.T) {
	for name, setup := range map[string]mailSetup{"one voter": neverMet, "three voters": metOnce} {
		t.Run(name, func(t *testing.T) {
			mailScene(t, setup, func(w *mailWorld, _, _, ben, _ *device) {
				before := w.epochs(ben)
				w.pass(7 * day)
				for range 20 {
					w.visit(ben, "say")
					w.takeTurns(1, w.devicesExcept(ben)...)
				}
				// No device renews twice in a week.
				got, devices := int(w.epochs(ben)-before), len(w.devices())
				if got < devices || got > 3*devices {
					w.fatalf("%d devices have renewed their keys %d times in 20 daily visits", devices, got)
				}
			})
		})
	}
}
