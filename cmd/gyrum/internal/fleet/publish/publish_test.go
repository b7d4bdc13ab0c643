package publish

import (
	"errors"
	"strings"
	"testing"

	"gyrum.ai/fleet/operator"
	"gyrum.ai/fleet/release"
	"gyrum.ai/fleet/signature"
	"gyrum.ai/fleet/signature/signaturetest"
)

func TestAdviceForAnExpiredKey(t *testing.T) {
	alice := signaturetest.New("alice")
	expired, valid := `alice valid-before="20200101" `+alice.Public()+"\n", "bob "+signaturetest.New("bob").Public()+"\n"
	for policy, want := range map[release.Policy]string{
		{Signers: expired}: "--recover", {Signers: expired + valid, People: 2}: "--recover", {Signers: expired + valid, People: 1}: "cosign",
	} {
		if got := policyAdvice(policy); !strings.Contains(got, want) {
			t.Errorf("%+v: %s", policy, got)
		}
	}
	signers, _ := signature.ParseStored([]byte(expired))
	_, refusal := signers.Verify(signature.Catalog, nil, alice.Sign(signature.Catalog, nil))
	if got := operator.Unauthorized(refusal, errors.New("ask for an account")).Error(); strings.Contains(got, "account") || !strings.Contains(got, "change the date") {
		t.Error(got)
	}
}
