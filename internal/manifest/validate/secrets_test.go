package validate_test

import (
	"strings"
	"testing"

	"gyrum.ai/engine/catalog"
)

func TestSettingsAboutSecretsAreNotSecrets(t *testing.T) {
	for want, settings := range map[bool]string{
		false: `PASS_MAX_DAYS=90 password_encryption=scram-sha-256 proxy_pass=http://127.0.0.1:8080 fastcgi_pass=127.0.0.1:9000 secretName=tls
			GOOGLE_APPLICATION_CREDENTIALS=/etc/app/key.json ACCESS_TOKEN_EXPIRE_MINUTES=30 passwordMinLength=12 pin_priority=900
			PUBLIC_KEY=AAAAAAAAAAAAAAAAAAAAAAAA PASSWORD_RESET=disabled`,
		true: `PROXY_PASS=hunter2 DB_PASSWORD=123456 PIN=1234 SECRET=/k3Jd9/xQ SECRET_HOOK=https://h/T0/B0 TOKEN=https://u:pw@h secretId=abc`,
	} {
		for setting := range strings.FieldsSeq(settings) {
			if name, value, _ := strings.Cut(setting, "="); catalog.IsLiteralSecret(name, value) != want {
				t.Errorf("%s is a secret: got %v", setting, !want)
			}
		}
	}
}
