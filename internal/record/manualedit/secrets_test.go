package manualedit

import (
	"strings"
	"testing"
)

func TestMarkupIsNoBareToken(t *testing.T) {
	for want, lines := range map[bool]string{
		false: `<clients>250</clients> <queue-size>524288</queue-size> <a><port>8000</port></a> <ipv6-only/>
			</log4j:logger> <size>10M</size> <logdir>/var/log/icecast2</logdir> <host>web1.example.org</host>
			<charset>ISO-8859-1</charset> [server01] <value>8080</value>`,
		true: `hunter2hunter2 aHVudGVyMg9== <key>hunter22</key> <key>Tr0ub4dor&3</key> <!--hunter22--> <hunter22
			x<b>hunter2 [hunter22 <key><![CDATA[hunter22]]></key> <value>48151623</value> <value>blue.tiger42</value>`,
	} {
		for line := range strings.FieldsSeq(lines) {
			if HasBareToken("\t"+line+"\n") != want {
				t.Errorf("%s is a bare token: %v", line, !want)
			}
		}
	}
}
