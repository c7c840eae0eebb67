package parse

import (
	"strings"
	"testing"
)

func TestARecordThatNamesAFileIsAMessage(t *testing.T) {
	const photo, first = "00000003-PHOTO-2024-03-20-15-02-10.png", "[2024/3/20 15:01:00] 安娜: 到了\n"
	for record, want := range map[string]string{
		"本:\u200e<附件：" + photo + ">":     "本||" + photo,
		"本: \u200e<附件：" + photo + ">":    "本||" + photo,
		"本：《附件 " + photo + "》":           "本||" + photo,
		"本： 湖 【" + photo + "：附件】":        "本|湖|" + photo,
		"本: " + photo + "（文件）\nthe lake": "本|the lake|" + photo,
		"本:" + photo:                          "本||" + photo,
		"本: <pièce jointe ; my (1) plan.png>": "本||my (1) plan.png",
	} {
		text := first + "\u200e[2024/3/20 15:02:10] " + record + "\n"
		got := shown(t, zipOf("_chat.txt", text, photo, png, "my (1) plan.png", png), false)
		want = "安娜|到了\n" + want + " image/png"
		if got != want {
			t.Errorf("%q gives\n%s\nwant\n%s", record, got, want)
		}
	}
}

func TestAMarkAfterTheColonEndsAName(t *testing.T) {
	const text = "[2024/3/20 15:01:00] 安娜: 到了\n\u200e[2024/3/20 15:02:10] 本:\u200e<附件：00000003-PHOTO.jpg>\n\u200e[2024/3/20 15:03:10] 本:\u200e图像已省略\n"
	if got, want := shown(t, text, false), "安娜|到了\n本||missing\n本||missing"; got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestATypedNameOfAFileAttachesNothing(t *testing.T) {
	for _, typed := range []string{"look at passport.png", "my plan (see passport.png)"} {
		got := shown(t, zipOf("_chat.txt", "13/01/2024, 09:00 - Ann: "+typed+"\n", "passport.png", png), false)
		if got != "Ann|"+typed {
			t.Errorf("%q gives %q", typed, got)
		}
	}
}

func TestAFileIsFoundWithoutItsFinalDot(t *testing.T) {
	got := shown(t, zipOf("WhatsApp Chat.txt", "13/01/2024, 09:00 - Ann: DOC-20240320-WA0001. (file attached)\n", "DOC-20240320-WA0001", png), false)
	if strings.Contains(got, "missing") {
		t.Errorf("got %q", got)
	}
}

func TestFilesThatNoMessageUsesAreReported(t *testing.T) {
	const account = `{"chats": {"list": [{"name": "A", "messages": [{"id": 1, "type": "message", "date": "2024-01-13T09:02:00", "from": "Bo", "photo": "chats/chat_01/a.png", "text": ""}]}]}}`
	for want, file := range map[string]string{
		"b.png":               zipOf("_chat.txt", "13/01/2024, 09:00 - Ann: a.png (file attached)\n", "a.png", png, "b.png", png, ".DS_Store", "x", "__MACOSX/._a.png", "x"),
		"chats/chat_01/b.png": zipOf("result.json", account, "chats/chat_01/a.png", png, "chats/chat_01/a.png_thumb.jpg", png, "chats/chat_01/b.png", png, "chats/chat_02/c.png", png, "css/style.css", "x"),
	} {
		e, err := read(file, "")
		if err != nil {
			t.Fatal(err)
		}
		if u := e.Summary.Unused; u == nil || u.Count != 1 || !strings.HasSuffix(u.Files[0].Name, "b.png") {
			t.Errorf("unused are %+v, want %s", u, want)
		}
		if stored := bundleOf(t, file).Summary.Unused; stored != nil {
			t.Errorf("the members would learn of %+v", stored)
		}
	}
}
