package nip01

import "testing"

func TestOnlyAContentWithoutEscapesIsCut(t *testing.T) {
	rest, content := CutContent([]byte(`["EVENT","1",{"content":"ab+/=","kind":1}]`))
	if string(rest) != `["EVENT","1",{"content":"","kind":1}]` || content != "ab+/=" {
		t.Errorf("got %s and %q", rest, content)
	}
	for _, message := range []string{
		``, `["EOSE","1"]`, `[{"content":"a\/b"}]`, `[{"content":"a\"b"}]`, `[{"content": "ab"}]`, `[{"content":"ab`, `["NOTICE","bad {\"content\":\"ab\"}"]`,
	} {
		if rest, content := CutContent([]byte(message)); string(rest) != message || content != "" {
			t.Errorf("%s became %s and %q", message, rest, content)
		}
	}
}
