package wire

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"os"
	"strings"
	"testing"
)

func travels(t *testing.T, emoji string) {
	t.Helper()
	if sent := PutEmoji(emoji); !ValidEmoji(sent) || GetLine(GetEmoji(sent)) != emoji || PutEmoji(sent) != sent {
		t.Errorf("%+q is sent as %+q, which is valid: %v", emoji, sent, ValidEmoji(sent))
	}
}

func TestEmojiThatBeginLikeTextAreReactions(t *testing.T) {
	for _, emoji := range []string{"1️⃣", "#️⃣", "*️⃣", "ℹ️", "👍"} {
		travels(t, emoji)
	}
	for _, text := range []string{"1", "1️⃣ more", "ℹ", ""} {
		if ValidEmoji(PutEmoji(text)) {
			t.Errorf("%+q is a reaction", text)
		}
	}
}

func TestEveryEmojiOfThePageIsAReaction(t *testing.T) {
	packed, err := os.ReadFile("../../web/dist/assets/emoji-en.json.gz")
	if err != nil {
		t.Fatal(err)
	}
	data, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		t.Fatal(err)
	}
	var rows [][7]any // see web/src/emoji/rows.ts
	if err := json.NewDecoder(data).Decode(&rows); err != nil || len(rows) < 1900 {
		t.Fatalf("%d emoji: %v", len(rows), err)
	}
	for _, row := range rows {
		for emoji := range strings.FieldsSeq(row[0].(string) + " " + row[6].(string)) {
			travels(t, emoji)
		}
	}
}
