package modeltest

import (
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

func TestGuestsOfALinkThatNamesOnlyALostDeviceAreToldToAskForANewOne(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		group := f.found(f.ben)
		f.must(f.ben.ServerRequests().Add(ctx, group, ""))
		f.requireUse(group, f.ben)
		invite := func(maker *resident) string {
			link, _, err := maker.Invite(ctx, group, 5, 0)
			f.must(err)
			return link
		}
		join := func(guest *device, link string) {
			_, err := guest.Join(ctx, link, "", "")
			f.must(err)
			f.pass(time.Minute)
		}
		link := invite(f.ben)
		join(f.ana.device, link)
		f.ben.stop()
		f.browser += " Ben2"
		f.linksBrowsers = false // a browser has no links until it is a member
		restored, guest := f.addDeviceByWords(f.ben.owner), f.addResident(daily).device
		join(restored, link)
		f.must(f.ana.ContinueChat(ctx, group, nil))
		f.pass(time.Minute)
		join(guest, link)
		guest.stop()
		guest.start()
		f.pass(time.Minute)

		for _, d := range []*device{restored, guest} {
			var problem *demes.ProblemView
			for _, v := range d.WaitingJoins(ctx) {
				problem = v.Problem
			}
			if problem == nil || !strings.Contains(problem.Detail, "ask a member for a new link") {
				f.fatalf("%s is told %+v", d.name, problem)
			}
			if _, err := d.Chat(ctx, group); err == nil {
				f.fatalf("%s has believed a member whom the link does not name", d.name)
			}
		}
		for _, d := range []*device{restored, guest} {
			join(d, invite(f.ana))
			_, err := d.Chat(ctx, group)
			f.must(err)
		}
	})
}
