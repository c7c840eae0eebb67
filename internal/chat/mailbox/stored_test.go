package mailbox

import (
	"reflect"
	"slices"
	"strings"
	"testing"
)

// storedKeys are the keys of the stored JSON. Later releases have to read them all.
const storedKeys = `
	Acceptances Asked AskedAt Began Boxes ConfirmedAt ContentsUpTo ContestedAt CopyID CouncilPosted Cut Deferred DrainsUntil
	EarlyPosted Enclosed Expelled FormerRelays HasInventory HeadPosted Inventory Invites InvitesRead LacksPosted Last LastRelease Leads
	Line LineAt LinkAt LinkRelays LostAt Marked Number OnSpares Order Owed OwesLetter PartAt Parts ReadAt ReadPosted
	Recipients Refilling RelaysAt RemovalFrom Reposted Requests Resend ResendAt Revoked RevokedPosted Seed Settled
	SidePosted Signed SparesAt StaleBefore Unheard Vouches Wanted WantedSince`

// If two parts used the same name, package json would silently store neither field.
func TestThePartsStoreTheirFieldsUnderTheKnownKeys(t *testing.T) {
	var got []string
	for _, field := range reflect.VisibleFields(reflect.TypeFor[storedState]()) {
		if field.IsExported() {
			got = append(got, field.Name)
		}
	}
	slices.Sort(got)
	if want := strings.Fields(storedKeys); !slices.Equal(got, want) {
		t.Errorf("the stored keys are\n%v, want\n%v", got, want)
	}
}
