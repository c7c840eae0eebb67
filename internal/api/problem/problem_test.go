package problem

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/validation"
)

func TestALimitInAMessageOfHumaIsAValue(t *testing.T) {
	for format, code := range map[string]string{
		validation.MsgExpectedMaxLength:     "{1} expected length <= {n2}",
		validation.MsgExpectedMinimumNumber: "{1} expected number >= {n2}",
		validation.MsgExpectedMaxItems:      "{1} expected array length <= {n2}",
	} {
		message := fmt.Sprintf(format, 64)
		p := FromHuma(http.StatusUnprocessableEntity, "validation failed", &huma.ErrorDetail{Location: "body.name", Message: message}).(*Problem)
		if got := p.CodedDetail.Sentences()[0].Code; got != code || p.Detail != "body.name "+message+"." {
			t.Errorf("%q has the code %q, want %q", p.Detail, got, code)
		}
	}
	p := FromHuma(http.StatusRequestEntityTooLarge, "request body is too large limit=1024 bytes").(*Problem)
	if got := p.CodedDetail.Sentences()[0].Values[0].Words.Sentences()[0].Code; got != "request body is too large limit={n1} bytes" {
		t.Errorf("%q has the code %q", p.Detail, got)
	}
}
