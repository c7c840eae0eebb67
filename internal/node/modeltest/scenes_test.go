package modeltest

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
	"github.com/demes-chat/demes/internal/files/blob"
	"github.com/demes-chat/demes/internal/longtest"
)

// A scene takes chosen steps in place of drawn ones. The same checks judge it.
func scene(t *testing.T, story func(w *world, phone, laptop, ben, cy *device)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 0)
		story(w, w.ana.devices[0], w.ana.devices[1], w.founder(), w.cy.devices[0])
		w.finish()
	})
}

// play takes steps on a device, with time for the others to hear of each.
func (w *world) play(d *device, names ...string) {
	for _, name := range names {
		w.step++
		w.do(d, name)
		w.pass(3 * time.Second)
	}
}

// restartOffline starts a device again without a network, so that it signs nothing.
func (w *world) restartOffline(d *device) {
	d.stop()
	w.tracef("%s restarts without a network", d.name)
	d.setOffline(true)
	d.start()
}

// restoreNow replaces a device by one with a backup that it makes now.
func (w *world) restoreNow(d *device) *device {
	w.play(d, "backup")
	return w.restoreFrom(d, d.owner.backup)
}

func TestAScheduledMessageThatALostDeviceHasSentIsNotOfferedAgain(t *testing.T) {
	longtest.Only(t)
	scene(t, func(w *world, phone, laptop, _, _ *device) {
		w.play(phone, "schedule", "schedule")
		laptop.stop()
		w.pass(2 * time.Minute)
		w.play(phone, "delete", "lose")
	})
}

func TestABackupDoesNotBringBackAScheduledMessage(t *testing.T) {
	longtest.Only(t)
	scene(t, func(w *world, _, _, _, cy *device) {
		w.play(cy, "schedule", "schedule", "backup", "cancel")
		w.pass(2 * time.Minute)
		w.sync()
		w.restoreFrom(cy, w.cy.backup)
	})
}

func TestACancellationRightAfterARestoreOutlivesTheDevice(t *testing.T) {
	longtest.Only(t)
	scene(t, func(w *world, _, _, _, cy *device) {
		w.play(cy, "schedule")
		restored := w.restoreNow(cy)
		w.do(restored, "cancel")
		w.sync()
		w.restoreFrom(restored, w.cy.backup)
	})
}

func TestACancellationReachesTheSenderThroughAnotherMember(t *testing.T) {
	longtest.Only(t)
	scene(t, func(w *world, phone, laptop, _, _ *device) {
		w.play(laptop, "schedule", "stop")
		w.play(phone, "cancel", "stop")
		w.pass(2 * time.Minute)
		w.start(laptop)
		w.pass(time.Minute)
	})
}

func TestAComputerThatWakesUpDoesNotSendWhatWasCancelled(t *testing.T) {
	longtest.Only(t)
	scene(t, func(w *world, phone, laptop, _, _ *device) {
		w.play(laptop, "schedule")
		w.whileSuspended(laptop, func() {
			w.play(phone, "cancel")
			w.pass(2 * time.Minute)
		})
	})
}

func TestAWaitingJoinDoesNotUndoLeaving(t *testing.T) {
	longtest.Only(t)
	for _, pastesAgain := range []bool{false, true} {
		t.Run(map[bool]string{false: "it ends", true: "unless the user repeats it"}[pastesAgain], func(t *testing.T) {
			scene(t, func(w *world, phone, laptop, _, _ *device) {
				w.play(phone, "leave")
				w.sync()
				w.restartOffline(laptop)
				w.play(laptop, "join", "stop")
				w.play(phone, "join", "leave")
				if pastesAgain {
					laptop.start()
					w.play(laptop, "join", "stop")
				}
				w.start(laptop)
				w.pass(time.Minute)
				if failed := laptop.FailedJoins(ctx); (len(failed) == 0) != pastesAgain {
					w.fatalf("the laptop's failed joins are %v", failed)
				}
			})
		})
	}
}

func TestAPersonWhoHasLeftOnTwoDevicesAtOnceComesBack(t *testing.T) {
	longtest.Only(t)
	scene(t, func(w *world, phone, laptop, _, _ *device) {
		w.do(phone, "leave")
		w.must(laptop.LeaveChat(ctx, w.chat)) // it is silenced before this settles
		w.sync()
		w.play(phone, "join")
		w.pass(time.Minute)
		if !phone.isMember() || !laptop.isMember() {
			w.fatalf("one join has not brought both devices back")
		}
	})
}

func TestAHostThatIsKilledWhileItHandsOverStillLeaves(t *testing.T) {
	longtest.Only(t)
	scene(t, func(w *world, _, _, ben, cy *device) {
		w.pass(time.Minute)
		w.must(ben.Handover(ctx, w.chat, &cy.id))
		w.pass(time.Second)
		if host := cy.view().Host; host == nil || host.Device != cy.id.String() {
			w.fatalf("%v hosts, want Cy", host)
		}
		w.do(cy, "leave")
		cy.kill()
	})
}

func TestAJoinThatWaitsForAMajorityDoesNotUndoLeaving(t *testing.T) {
	longtest.Only(t)
	scene(t, func(w *world, phone, laptop, ben, cy *device) {
		w.play(phone, "leave")
		w.sync()
		laptop.stop()
		w.play(phone, "join")
		w.pass(time.Minute)
		cy.kill()
		phone.kill()
		w.start(laptop)
		w.play(laptop, "join")
		w.pass(time.Minute)
		w.restartOffline(phone)
		w.do(phone, "leave")
		w.ana.membership.void = false // the phone knows of every earlier exit
		phone.setOffline(false)
	})
}

func TestADeviceThatHasMetNobodySinceItsStartContinuesWithoutNames(t *testing.T) {
	longtest.Only(t)
	scene(t, func(w *world, _, _, ben, _ *device) {
		w.pass(time.Minute)
		w.close()
		w.start(ben)
		w.pass(time.Minute)
		w.must(ben.ContinueChat(ctx, w.chat, nil))
		w.pass(time.Minute)
		if ben.view().Mode != demes.ModeSettled {
			w.fatalf("the chat does not go on")
		}
	})
}

func TestAnOldOfferDoesNotUndoLeaving(t *testing.T) {
	longtest.Only(t)
	scene(t, func(w *world, phone, laptop, ben, cy *device) {
		laptop.stop()
		phone.stop()
		other, err := ben.Message(ctx, "Geese", []demes.AccountID{w.cy.account, w.ana.account})
		w.must(err)
		geese, err := demes.ParseChatID(other.ID)
		w.must(err)
		w.pass(10 * time.Second)
		link, _, err := cy.Invite(ctx, geese, 0, 0)
		w.must(err)
		w.pass(10 * time.Second)
		ben.stop()
		w.start(phone)
		_, err = phone.Join(ctx, link, "", "")
		w.must(err)
		w.pass(time.Minute)
		if v, _ := cy.Chat(ctx, geese); v.Mode != demes.ModeSettled { // Ben was the only voter
			w.must(cy.ContinueChat(ctx, geese, nil))
			w.pass(time.Minute)
		}
		w.must(phone.LeaveChat(ctx, geese))
		w.pass(time.Minute)
		phone.stop()
		laptop.start()
		ben.start()
		w.pass(3 * time.Minute)
		if v, _ := ben.Chat(ctx, geese); lists(v, w.ana) || len(v.Invited) > 0 {
			w.fatalf("Ben has the members %v, and has invited %v", v.Members, v.Invited)
		}
	})
}

func TestADeviceFollowsItsUserBackIntoADeletedChat(t *testing.T) {
	longtest.Only(t)
	scene(t, func(w *world, phone, _, _, _ *device) {
		w.play(phone, "delete chat")
		w.pass(time.Minute)
		w.sync()
		w.play(phone, "join")
	})
}

func TestADeviceFollowsOneThatHasNeverSeenItInTheChat(t *testing.T) {
	longtest.Only(t)
	scene(t, func(w *world, phone, laptop, ben, _ *device) {
		laptop.stop()
		other, err := ben.FoundLive(ctx, "Geese")
		w.must(err)
		geese, err := demes.ParseChatID(other.ID)
		w.must(err)
		link, _, err := ben.Invite(ctx, geese, 0, 0)
		w.must(err)
		_, err = phone.Join(ctx, link, "", "")
		w.must(err)
		w.pass(10 * time.Second)
		w.must(phone.LeaveChat(ctx, geese))
		w.pass(time.Minute)
		w.start(laptop)
		_, err = laptop.Join(ctx, link, "", "")
		w.must(err)
		w.pass(time.Minute)
		if v, _ := phone.Chat(ctx, geese); v.Phase != demes.PhaseLive {
			w.fatalf("the phone shows the chat as %s", v.Phase)
		}
	})
}

func TestChangesThatABackupHasUnsentAreSent(t *testing.T) {
	longtest.Only(t)
	for _, change := range []string{"delete", "edit", "react", "pin", "vote", "retitle", "describe", "update app"} {
		t.Run(change, func(t *testing.T) {
			if change != "delete" {
				longtest.Only(t)
			}
			scene(t, func(w *world, phone, _, ben, _ *device) {
				w.play(phone, map[bool]string{false: "say", true: "app"}[change == "update app"])
				if change == "vote" {
					w.play(phone, "poll")
				}
				w.sync()
				w.restartOffline(phone)
				w.play(phone, change, change, change)
				want := phone.view()
				w.restoreNow(phone)
				w.sync()
				got := ben.view()
				if got.Title != want.Title || got.Description != want.Description || !slices.Equal(got.Pins, want.Pins) {
					w.fatalf("Ben shows %q, %q and the pins %v, want %q, %q and %v", got.Title, got.Description, got.Pins, want.Title, want.Description, want.Pins)
				}
				if all, _ := ben.messages(w.chat); change == "update app" && all[0].App.Serial == 0 {
					w.fatalf("Ben's app has no update")
				}
			})
		})
	}
}

func TestAnUnsentEditOfABackupDoesNotUndoALaterOne(t *testing.T) {
	longtest.Only(t)
	scene(t, func(w *world, phone, laptop, ben, _ *device) {
		w.play(phone, "say")
		w.restartOffline(phone)
		w.play(phone, "edit", "backup")
		w.play(laptop, "edit")
		w.restoreFrom(phone, w.ana.backup)
		w.sync()
		if all, _ := ben.messages(w.chat); all[0].Text != w.messages[0].words[2] {
			w.fatalf("Ben reads %s, want the laptop's edit", all[0].Text)
		}
	})
}

func TestTheExportOfARestoredChatAgreesWithItBeforeAnyMemberIsOnline(t *testing.T) {
	longtest.Only(t)
	scene(t, func(w *world, _, _, _, cy *device) {
		w.play(cy, "say")
		w.restartOffline(cy)
		w.play(cy, "delete")
		for _, d := range slices.Concat(w.ben.devices, w.ana.devices) {
			d.stop()
		}
		export, err := w.restoreNow(cy).Transcript(ctx, w.chat, transcript.Part{})
		w.must(err)
		if word := wordPattern.Find(export.HTML()); word != nil {
			w.fatalf("the export has %s, which the chat shows as deleted", word)
		}
	})
}

func TestASharedImportGoesWithItsMessage(t *testing.T) {
	longtest.Only(t)
	for name, story := range map[string]func(w *world, phone, laptop *device){
		"deleted on another device": func(w *world, phone, laptop *device) {
			w.play(laptop, "share import", "stop")
			w.play(phone, "delete import")
		},
		"expired": func(w *world, phone, laptop *device) {
			w.play(phone, "timer")
			w.play(laptop, "share import")
		},
	} {
		t.Run(name, func(t *testing.T) {
			scene(t, func(w *world, phone, laptop, _, _ *device) { story(w, phone, laptop) })
		})
	}
}

func TestOpeningAFileThatNobodyOnlineHasWaitsWithoutABusyLoop(t *testing.T) {
	longtest.Only(t)
	scene(t, func(w *world, phone, _, ben, _ *device) {
		w.play(phone, "file")
		for _, d := range w.devices() {
			d.stop()
		}
		w.must(os.RemoveAll(filepath.Join(ben.disk.dir, blob.Folder)))
		ben.start()
		files, err := ben.Files(ctx, w.chat)
		w.must(err)
		id, err := demes.ParseHash(files[0].ID)
		w.must(err)
		_, _, err = ben.OpenFile(ctx, w.chat, id) // virtual time passes only while no goroutine is busy
		if !errors.Is(err, &demes.Error{Code: demes.CodeUnreachable}) {
			w.fatalf("opening the file: %v", err)
		}
	})
}

func TestLeavingTakesAlongALostDeviceThatWasStillBeingAdded(t *testing.T) {
	longtest.Only(t)
	scene(t, func(w *world, phone, laptop, ben, _ *device) {
		w.play(laptop, "backup")
		ben.kill()
		restored := w.restoreFrom(laptop, w.ana.backup)
		w.pass(30 * time.Second)
		w.destroy(restored)
		w.play(phone, "leave")
	})
}
