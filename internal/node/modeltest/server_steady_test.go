package modeltest

import (
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

// A member that stays on decides for a group of phones (spec/log.md#the-steady-host).

// resolution is the precision of a measurement.
const resolution = time.Second / 10

// addStranger starts the device of a new person, on a phone or a computer.
func (f *family) addStranger(isPhone bool) *resident {
	p := &person{name: fmt.Sprintf("Guest%c", 'A'+len(f.residents))}
	if isPhone {
		f.browser += " " + p.name + "1"
	}
	f.guests = append(f.guests, p)
	r := &resident{device: f.addDeviceByWords(p), habit: daily, readAt: map[*text]time.Time{}}
	f.residents = append(f.residents, r)
	return r
}

// await returns how long it takes until something holds.
func (f *family) await(what string, holds func() bool) time.Duration {
	f.t.Helper()
	began := time.Now()
	for ; !holds(); f.pass(resolution) {
		if time.Since(began) > time.Minute {
			f.fatalf("%s: not within a minute", what)
		}
	}
	return time.Since(began)
}

// enterBy has a new person open a link, and returns how long they wait.
func (f *family) enterBy(link string, isPhone bool) (*resident, time.Duration) {
	f.t.Helper()
	guest := f.addStranger(isPhone)
	_, err := guest.Join(ctx, link, "", "")
	f.must(err)
	return guest, f.await(guest.name+" is in", guest.isMember)
}

// addSteadyHost adds a computer, to which Ana gives the vote that Ben has.
func (f *family) addSteadyHost() *resident {
	f.t.Helper()
	door, _ := f.enterBy(f.makeLink(f.ben), false)
	f.pass(10 * time.Second)
	f.must(f.ana.SetSteadyHost(ctx, f.chat, door.id))
	f.pass(time.Minute)
	f.requireVoters(f.ana, "after the choice", door)
	return door
}

// decideWithoutPhones has a steady host let in a guest of Ana, and settle a removal of hers, in a group of some devices.
func (f *family) decideWithoutPhones(devices int) (joined, removed time.Duration) {
	f.t.Helper()
	door := f.addSteadyHost()
	f.must(f.ben.SetSettings(ctx, f.chat, demes.SettingsChange{AdminsInvite: new(true)}))
	for len(f.residents) < devices {
		guest, _ := f.enterBy(f.makeLink(f.ben), true)
		guest.stop()
	}
	f.ben.stop()
	f.cy.stop()
	link := f.makeLink(f.ana)
	f.pass(postTime)
	f.ana.stop()
	f.pass(time.Hour)

	guest, joined := f.enterBy(link, true)
	guest.stop()
	f.come(f.ana)
	f.await("Ana sees the guest", func() bool { return lists(f.ana.view(), guest.owner) })
	f.ana.hide()
	f.must(f.ana.RemoveMember(ctx, f.chat, f.cy.id))
	f.pass(resolution)
	removed = f.await("Ana's letter leaves", func() bool { return !f.ana.view().Unposted })
	f.ana.kill()
	return joined, resolution + removed + f.await("Cy is removed", func() bool { return !lists(door.view(), f.cy.owner) })
}

func TestASteadyHostDecidesWhileAllPhonesAreClosed(t *testing.T) {
	longtest.Only(t)
	for _, devices := range []int{4, 18} {
		t.Run(fmt.Sprint(devices, " devices"), func(t *testing.T) {
			withFamily(t, func(f *family) { f.decideWithoutPhones(devices) })
		})
	}
}

// TestMeasureSteadyHost prints how long a join and a removal take in a club whose phones are closed (docs/benchmarks.md).
func TestMeasureSteadyHost(t *testing.T) {
	if os.Getenv("DEMES_MEASURE") == "" {
		t.Skip("a benchmark: DEMES_MEASURE=1 runs it")
	}
	withFamily(t, func(f *family) {
		joined, removed := f.decideWithoutPhones(25)
		t.Logf("a guest is in after %v; a removal is final after %v", joined, removed)
	})
}

func TestTheVoteStaysWithASteadyHostUntilAnAdminMovesIt(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		door := f.addSteadyHost()
		laptops := []*resident{f.addLaptop(f.ben), f.addLaptop(f.cy)}
		f.spendDays(8, append(laptops, f.ben, f.ana)...)
		f.come(append(laptops, door, f.ben, f.ana, f.cy)...)
		f.pass(5 * time.Minute)
		f.requireVoters(f.ana, "beside computers that come more often", door)
		door.stop()
		f.come(door)
		f.pass(time.Minute)
		f.requireVoters(f.ana, "after a restart", door)

		f.requireCode(f.cy.Handover(ctx, f.chat, &laptops[1].id), demes.CodeNotAllowed)
		f.requireCode(door.Handover(ctx, f.chat, nil), demes.CodeNotAllowed)
		f.requireCode(f.cy.SetSteadyHost(ctx, f.chat, laptops[1].id), demes.CodeNotAllowed)
		f.requireCode(f.ana.SetSteadyHost(ctx, f.chat, f.ana.id), demes.CodeBadInput)
		for _, laptop := range laptops {
			laptop.stop()
		}
		f.moveVote(f.ana)
		if steady := f.cy.view().SteadyHost; steady != nil {
			t.Errorf("after an admin has moved the vote, the steady host is %+v", steady)
		}
	})
}

func TestASteadyHostThatIsRemovedOrLostLeavesTheChatWorking(t *testing.T) {
	longtest.Only(t)
	for name, isLost := range map[string]bool{"running": false, "lost": true} {
		t.Run(name, func(t *testing.T) {
			withFamily(t, func(f *family) {
				door := f.addSteadyHost()
				if isLost {
					door.kill()
				}
				f.must(f.ana.RemoveMember(ctx, f.chat, door.id))
				if isLost {
					f.await("Ana is offered to continue", func() bool { return f.ana.view().OffersContinue })
					f.must(f.ana.ContinueChat(ctx, f.chat, nil))
				}
				f.await("it is out", func() bool { return !lists(f.ben.view(), door.owner) })
				f.enterBy(f.makeLink(f.ben), true)
				if steady := f.ben.view().SteadyHost; steady != nil {
					t.Errorf("the steady host is still %+v", steady)
				}
			})
		})
	}
}

func TestASteadyHostIsSuggestedWhenAGuestHasWaited(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		f.enterBy(f.makeLink(f.ben), true)
		if f.ben.view().GuestsWaited {
			t.Error("it is suggested although the guest got in at once")
		}
		link := f.makeLink(f.ben)
		f.pass(postTime)
		f.close()
		guest := f.addStranger(true)
		_, err := guest.Join(ctx, link, "", "")
		f.must(err)
		f.pass(time.Hour)
		f.come(f.ben)
		f.await("it is suggested", func() bool { return f.ben.view().GuestsWaited })
		f.come(f.ana)
		f.addSteadyHost()
		if f.ben.view().GuestsWaited {
			t.Error("it is still suggested")
		}
	})
}
