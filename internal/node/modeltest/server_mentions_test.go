package modeltest

import (
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

func TestAMentionWakesAPhoneThatIsSetToMentions(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		f.must(f.ben.SetRole(ctx, f.chat, f.ana.owner.account, demes.RoleMember))
		question := f.say(f.cy, "Who has the key?")
		f.changeDesk(f.cy, demes.DeskChange{Notify: new(demes.NotifyMentions)})
		phone := f.excerptAndClose(f.cy)
		chatter := f.say(f.ana, "Nice weather")
		f.say(f.ana, "@Ben and @all, look")
		f.wantPushes(phone.Browser, 2*pushAim, 0, "a text for others, and a member's @all")

		named := f.say(f.ana, "@Cy the boat leaves")
		f.wantNotification(phone, f.ana, 1, "@Cy the boat leaves")
		f.say(f.ben, "@all at seven")
		f.wantNotification(phone, f.ben, 2, "@all at seven")
		_, err := f.ana.SendMessage(ctx, f.chat, "I do", &question, "")
		f.must(err)
		f.wantNotification(phone, f.ana, 3, "I do")

		f.must(f.ana.EditMessage(ctx, f.chat, named, "@Cy the boat leaves soon"))
		f.wantPushes(phone.Browser, 2*pushAim, 0, "an edit that keeps its mention")
		f.must(f.ana.EditMessage(ctx, f.chat, chatter, "Nice weather, @Cy"))
		f.wantNotification(phone, f.ana, 4, "")

		f.ana.hide()
		f.say(f.ana, "@Cy by mail")
		f.wantNotification(phone, f.ana, 5, "@Cy by mail")

		f.come(f.cy)
		f.pass(pushAim)
		f.say(f.ben, "@Cy are you there?")
		f.wantPushes(phone.Browser, 2*pushAim, 0, "a mention while the phone is open")
	})
}
