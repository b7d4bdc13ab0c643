package postgres

import (
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"encoding/binary"
	"strconv"
	"strings"
)

// The codes of the server's authentication messages.
const (
	authOK = 0
	// authSASL lists the mechanisms, authChallenge has the salt, and authFinal the server's own proof.
	authSASL      = 10
	authChallenge = 11
	authFinal     = 12
)

const mechanism = "SCRAM-SHA-256"

// scramLogin is the client's side of a login with SCRAM (RFC 5802). It never sends the password itself.
type scramLogin struct {
	// password is called only if the server asks for one. It returns "" if there is none.
	password func() string

	secret, nonce, serverProof string
}

// answer returns the reply to an authentication message, or nil if it needs none.
func (l *scramLogin) answer(body []byte) ([]byte, error) {
	if len(body) < 4 {
		return nil, errProtocol
	}
	code, text := binary.BigEndian.Uint32(body), string(body[4:])
	switch {
	case code == authOK:
		return nil, nil
	case code == authSASL && l.password != nil && strings.Contains(text, mechanism+"\x00"):
		return l.begin()
	case code == authChallenge && l.nonce != "":
		return l.prove(text)
	case code == authFinal && l.serverProof != "" && text == "v="+l.serverProof:
		return nil, nil
	}
	return nil, ErrAuthentication
}

// firstMessage leaves the name empty, because the server takes it from the startup message.
func (l *scramLogin) firstMessage() string { return "n=,r=" + l.nonce }

func (l *scramLogin) begin() ([]byte, error) {
	l.secret = l.password()
	if l.secret == "" {
		return nil, ErrAuthentication
	}
	l.nonce = rand.Text()
	first := "n,," + l.firstMessage()
	body := binary.BigEndian.AppendUint32([]byte(mechanism+"\x00"), uint32(len(first)))
	return appendMessage(nil, "p", append(body, first...)), nil
}

func (l *scramLogin) prove(challenge string) ([]byte, error) {
	attributes := strings.Split(challenge, ",")
	if len(attributes) < 3 || !strings.HasPrefix(attributes[0], "r="+l.nonce) {
		return nil, errProtocol
	}
	salt, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(attributes[1], "s="))
	rounds, _ := strconv.Atoi(strings.TrimPrefix(attributes[2], "i="))
	if err != nil || rounds < 1 || rounds > maxIterations {
		return nil, errProtocol
	}
	clientKey, serverKey, err := scramKeys(l.secret, salt, rounds)
	if err != nil {
		return nil, err
	}

	final := "c=biws," + attributes[0] // biws is "n,," in base64
	signed := l.firstMessage() + "," + challenge + "," + final
	storedKey := sha256.Sum256(clientKey)
	proof := sign(storedKey[:], signed)
	subtle.XORBytes(proof, proof, clientKey)
	l.serverProof = base64.StdEncoding.EncodeToString(sign(serverKey, signed))
	return appendMessage(nil, "p", []byte(final+",p="+base64.StdEncoding.EncodeToString(proof))), nil
}

func scramKeys(secret string, salt []byte, rounds int) (client, server []byte, err error) {
	salted, err := pbkdf2.Key(sha256.New, secret, salt, rounds, sha256.Size)
	if err != nil {
		return nil, nil, err
	}
	return sign(salted, "Client Key"), sign(salted, "Server Key"), nil
}

func sign(key []byte, text string) []byte {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(text))
	return mac.Sum(nil)
}
