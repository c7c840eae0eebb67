package modeltest

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/courier"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/nostr"
	"github.com/demes-chat/demes/internal/store"
)

// In a chat with a server, an only vote stays on a browser, which a push can wake (spec/log.md#attendance).

// addLaptop links an installed device to the account of a running one, and returns when it is in the group.
func (f *family) addLaptop(phone *resident) *resident {
	link, _, err := phone.AddDevice(ctx)
	f.must(err)
	laptop := &resident{device: f.addDevice(phone.owner), habit: daily, readAt: map[*text]time.Time{}}
	f.must(laptop.prepare(func(profile *store.Store) error {
		confirm := func(context.Context) error {
			time.Sleep(time.Second)
			v, err := phone.Devices(ctx)
			if err != nil || v.Pending == nil {
				return err
			}
			return phone.ConfirmDevice(ctx, v.Pending.Code)
		}
		mail := courier.Options{Possible: true, Client: nostr.Config{Dial: laptop.dialRelay}}
		return node.Enrol(ctx, node.Enrolment{Store: profile, Link: link, OpenTransport: laptop.openTransport, Pause: confirm, ByMail: true, Mail: mail})
	}))
	laptop.start()
	if !f.waitUntil(3*time.Minute, laptop.isMember) {
		f.fatalf("%s has not joined", laptop.name)
	}
	f.pass(time.Minute)
	return laptop
}

func (f *family) requireVoters(viewer *resident, why string, want ...*resident) {
	f.t.Helper()
	var got, wanted []string
	for _, d := range f.devices() {
		votes := func(m demes.MemberView) bool { return m.Council && m.Device == d.id.String() }
		if slices.ContainsFunc(viewer.view().Members, votes) {
			got = append(got, d.name)
		}
		if slices.ContainsFunc(want, func(r *resident) bool { return r.device == d }) {
			wanted = append(wanted, d.name)
		}
	}
	if !slices.Equal(got, wanted) {
		f.fatalf("%s: %s shows the voters %v, want %v", why, viewer.name, got, wanted)
	}
}

func (f *family) requireAdmission(inviter *resident) {
	f.t.Helper()
	guest := f.askToJoin(inviter, f.makeLink(inviter), daily)
	if !f.waitUntil(time.Minute, guest.isMember) {
		f.fatalf("the guest of %s is not in: %s", inviter.name, describe(inviter.device))
	}
}

// moveVote has a device ask for the only vote.
func (f *family) moveVote(to *resident) {
	f.t.Helper()
	f.must(to.Handover(ctx, f.chat, &to.id))
	f.pass(time.Minute)
	f.requireVoters(to, "after the request", to)
}

// spendDays has only the given devices meet and write on each of some days. All are off afterwards.
func (f *family) spendDays(days int, present ...*resident) {
	for range days {
		f.close()
		f.pass(day)
		f.come(present...)
		for _, r := range present {
			f.write(r, 1, 10)
		}
		f.pass(postTime)
	}
	f.close()
}

func TestANewLaptopTakesNoVoteFromAPhone(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		laptop := f.addLaptop(f.ben)
		f.requireVoters(f.ben, "beside the new laptop", f.ben)
		laptop.kill()
		f.requireAdmission(f.ben)
	})
}

func TestNewLaptopsFormNoCouncilWithAPhone(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		laptops := []*resident{f.addLaptop(f.ana), f.addLaptop(f.cy)}
		f.requireVoters(f.ben, "beside two new laptops", f.ben)
		for _, laptop := range laptops {
			laptop.kill()
		}
		f.requireAdmission(f.ben)
	})
}

func TestOnlyComputersThatComeAsOftenShareAPhonesVote(t *testing.T) {
	longtest.Only(t)
	for missed, why := range []string{"daily computers", "computers that have missed a day"} {
		t.Run(why, func(t *testing.T) {
			withFamily(t, func(f *family) {
				all := []*resident{f.ben, f.addLaptop(f.ana), f.addLaptop(f.cy)}
				f.spendDays(missed, f.ben, f.ana)
				f.spendDays(7, all...)
				f.come(all...)
				f.pass(time.Minute)
				if missed > 0 {
					all = all[:1]
				}
				f.requireVoters(f.ben, why, all...)
			})
		})
	}
}

func TestAnAdminMovesTheOnlyVoteToAPhone(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		laptop := f.addLaptop(f.ben)
		f.moveVote(laptop)
		f.moveVote(f.ben)
		f.moveVote(laptop)
		f.must(laptop.Handover(ctx, f.chat, &f.ana.id))
		f.pass(time.Minute)
		laptop.kill()
		f.requireVoters(f.ben, "after the laptop's own request", f.ana)
		f.requireAdmission(f.ben)
	})
}

func TestASeldomLaptopLosesTheOnlyVoteToAnAdminsPhoneOverALink(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		laptop := f.addLaptop(f.ben)
		f.moveVote(laptop)
		f.spendDays(8, f.ben, f.cy)
		f.come(f.ben)
		f.ben.hide()
		f.come(laptop)
		f.write(f.ben, 1, 10)
		f.pass(time.Minute)
		f.requireVoters(laptop, "while the phone only writes letters", laptop)
		f.come(f.ben)
		f.pass(2 * time.Minute)
		laptop.kill()
		f.requireVoters(f.ben, "after their meeting", f.ben)
		f.requireAdmission(f.ben)
	})
}

func TestADailyComputerGetsASeldomPhonesVoteUnlessAUserHasJustChosenThePhone(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		computer := f.addLaptop(f.ben)
		meetAfter := func(days int) {
			f.spendDays(days, computer, f.cy)
			f.come(computer, f.ben)
			f.pass(2 * time.Minute)
		}
		meetAfter(8)
		f.requireVoters(f.ben, "after a week without the phone", computer)
		f.moveVote(f.ben)
		meetAfter(1)
		f.requireVoters(f.ben, "a day after the request", f.ben)
		meetAfter(21)
		f.requireVoters(f.ben, "three weeks after the request", computer)
	})
}

// One of the two devices closes at each moment of the move. The other stays for long enough to continue the chat.
func TestClosingDuringAMoveOfTheOnlyVoteContinuesNothing(t *testing.T) {
	longtest.Only(t)
	for _, people := range []int{2, 3} {
		for _, closes := range []string{"holder", "receiver"} {
			for after := time.Duration(0); after <= 240*time.Millisecond; after += 4 * delayMs * time.Millisecond {
				t.Run(fmt.Sprintf("%d people, the %s after %v", people, closes, after), func(t *testing.T) {
					withFamily(t, func(f *family) {
						if people == 2 {
							f.remove(f.ben, f.cy)
						}
						laptop := f.addLaptop(f.ben)
						f.moveVote(laptop)
						f.closeDuringMove(laptop, f.ana, map[string]*resident{"holder": laptop, "receiver": f.ana}[closes], after)
					})
				})
			}
		}
	}
}

func (f *family) closeDuringMove(holder, receiver, closes *resident, after time.Duration) {
	f.must(holder.Handover(ctx, f.chat, &receiver.id))
	time.Sleep(after)
	closes.kill()
	f.pass(2 * time.Minute)
	f.come(closes)
	f.pass(time.Minute)
	for _, r := range []*resident{holder, receiver} {
		if v := r.view(); v.Generation != 0 || v.Host == nil {
			f.fatalf("%s is in generation %d with the host %v, want a host in the first: %s", r.name, v.Generation, v.Host, describe(r.device))
		}
	}
	f.requireAdmission(f.ben)
}
