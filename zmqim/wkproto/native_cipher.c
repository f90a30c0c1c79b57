/* The cipher of a WKProto session in C. `crypto.py` has the same in Python, and describes it.
 *
 * A gateway encrypts, encodes and hashes a few hundred bytes several times for each message. With
 * libraries each of these steps is a call and a new object, which cost more than the step itself.
 *
 * The module uses the AES instructions of x86-64. Without them its import fails, and zmqim uses
 * `crypto.py` alone. The algorithms are those of FIPS 197 (AES), RFC 4648 (base64) and RFC 1321
 * (MD5). `native_cipher.pyi` describes the functions.
 */

#define PY_SSIZE_T_CLEAN
#include <Python.h>

#include <math.h>
#include <stdint.h>
#include <string.h>
#include <wmmintrin.h>

#define USES_AES __attribute__((target("aes")))

enum {
    BLOCK = 16,
    ROUNDS = 10,
    MD5_BLOCK = 64,
    /* A piece is 12 blocks of ciphertext. Its base64 has no padding, and fills 4 blocks of MD5. */
    PIECE = 12 * BLOCK,
    PIECE_TEXT = PIECE / 3 * 4,
    NOT_BASE64 = 0x80,
};

/* The content of a `bytes` object, so no field is aligned. */
typedef struct {
    uint8_t initial_vector[BLOCK];
    uint8_t encrypting[ROUNDS + 1][BLOCK];
    uint8_t decrypting[ROUNDS + 1][BLOCK];
} Keys;

static const char ALPHABET[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
static uint8_t value_of_letter[256];
static uint32_t md5_sines[64];

static inline __m128i load(const uint8_t *bytes) { return _mm_loadu_si128((const __m128i *)bytes); }

static inline void store(uint8_t *bytes, __m128i block) {
    _mm_storeu_si128((__m128i *)bytes, block);
}

USES_AES static void expand_key(Keys *keys, const uint8_t *key) {
    static const uint8_t ROUND_CONSTANTS[ROUNDS] = {1, 2, 4, 8, 16, 32, 64, 128, 27, 54};
    __m128i round_key = load(key);
    store(keys->encrypting[0], round_key);
    store(keys->decrypting[ROUNDS], round_key);
    for (int round = 1; round <= ROUNDS; round++) {
        __m128i last_word = _mm_shuffle_epi32(_mm_aeskeygenassist_si128(round_key, 0), 0xFF);
        round_key ^= _mm_slli_si128(round_key, 4);
        round_key ^= _mm_slli_si128(round_key, 8);
        round_key ^= last_word ^ _mm_set1_epi32(ROUND_CONSTANTS[round - 1]);
        store(keys->encrypting[round], round_key);
        store(keys->decrypting[ROUNDS - round],
              round == ROUNDS ? round_key : _mm_aesimc_si128(round_key));
    }
}

USES_AES static inline __m128i encrypt_block(const Keys *keys, __m128i block) {
    block ^= load(keys->encrypting[0]);
    for (int round = 1; round < ROUNDS; round++)
        block = _mm_aesenc_si128(block, load(keys->encrypting[round]));
    return _mm_aesenclast_si128(block, load(keys->encrypting[ROUNDS]));
}

USES_AES static inline __m128i decrypt_block(const Keys *keys, __m128i block) {
    block ^= load(keys->decrypting[0]);
    for (int round = 1; round < ROUNDS; round++)
        block = _mm_aesdec_si128(block, load(keys->decrypting[round]));
    return _mm_aesdeclast_si128(block, load(keys->decrypting[ROUNDS]));
}

/* Decrypt whole blocks in place. Return the size without the padding, or -1 for wrong padding. */
USES_AES static Py_ssize_t decrypt_blocks(const Keys *keys, uint8_t *bytes, Py_ssize_t size) {
    __m128i previous = load(keys->initial_vector);
    for (Py_ssize_t at = 0; at < size; at += BLOCK) {
        __m128i block = load(bytes + at);
        store(bytes + at, decrypt_block(keys, block) ^ previous);
        previous = block;
    }
    uint8_t padding = bytes[size - 1];
    if (padding < 1 || padding > BLOCK) return -1;
    for (Py_ssize_t at = size - padding; at < size; at++)
        if (bytes[at] != padding) return -1;
    return size - padding;
}

static inline void write_letters(char *text, uint32_t bits) {
    text[0] = ALPHABET[bits >> 18];
    text[1] = ALPHABET[bits >> 12 & 63];
    text[2] = ALPHABET[bits >> 6 & 63];
    text[3] = ALPHABET[bits & 63];
}

/* Write `size` bytes in base64, and return the number of letters. */
static size_t to_base64(char *text, const uint8_t *bytes, size_t size) {
    size_t written = 0;
    for (; size >= 3; size -= 3, bytes += 3, written += 4)
        write_letters(text + written, bytes[0] << 16 | bytes[1] << 8 | bytes[2]);
    if (!size) return written;
    write_letters(text + written, bytes[0] << 16 | (size == 2 ? bytes[1] << 8 : 0));
    memset(text + written + size + 1, '=', 3 - size);
    return written + 4;
}

/* Decode `size` bytes from their letters. Return 0 if one of the letters is not base64. */
static int from_base64(uint8_t *bytes, Py_ssize_t size, const uint8_t *text) {
    uint32_t seen = 0;
    for (; size >= 3; size -= 3, bytes += 3, text += 4) {
        uint32_t first = value_of_letter[text[0]], second = value_of_letter[text[1]];
        uint32_t third = value_of_letter[text[2]], fourth = value_of_letter[text[3]];
        uint32_t bits = first << 18 | second << 12 | third << 6 | fourth;
        seen |= first | second | third | fourth;
        bytes[0] = (uint8_t)(bits >> 16);
        bytes[1] = (uint8_t)(bits >> 8);
        bytes[2] = (uint8_t)bits;
    }
    for (int at = 0; at < size; at++) {
        uint32_t high = value_of_letter[text[at]], low = value_of_letter[text[at + 1]];
        seen |= high | low;
        bytes[at] = (uint8_t)((high << 6 | low) >> (4 - 2 * at));
    }
    return !(seen & NOT_BASE64);
}

/* An encryption from plain bytes to base64, which goes on piece by piece. */
typedef struct {
    const Keys *keys;
    __m128i previous;
    const uint8_t *plain;
    Py_ssize_t left; /* The number of plain bytes to do. It is negative after the last block. */
} Encryption;

static Encryption begin_encryption(const Keys *keys, PyObject *plain) {
    const uint8_t *bytes = (const uint8_t *)PyBytes_AS_STRING(plain);
    return (Encryption){keys, load(keys->initial_vector), bytes, PyBytes_GET_SIZE(plain)};
}

/* Write the next piece, and return the number of letters. Only the last piece can be shorter. */
USES_AES static size_t encrypt_piece(Encryption *work, char *text) {
    uint8_t piece[PIECE];
    size_t size = 0;
    for (; size < PIECE && work->left >= 0; size += BLOCK, work->left -= BLOCK) {
        __m128i block;
        if (work->left >= BLOCK) {
            block = load(work->plain);
            work->plain += BLOCK;
        } else {
            uint8_t padded[BLOCK];
            memset(padded, (int)(BLOCK - work->left), BLOCK);
            memcpy(padded, work->plain, (size_t)work->left);
            block = load(padded);
        }
        work->previous = encrypt_block(work->keys, block ^ work->previous);
        store(piece + size, work->previous);
    }
    return to_base64(text, piece, size);
}

static void md5_block(uint32_t state[4], const char *block) {
    static const int SHIFTS[4][4] = {
        {7, 12, 17, 22}, {5, 9, 14, 20}, {4, 11, 16, 23}, {6, 10, 15, 21},
    };
    uint32_t words[16], a = state[0], b = state[1], c = state[2], d = state[3];
    memcpy(words, block, MD5_BLOCK); /* MD5 and x86-64 are both little-endian. */
#pragma GCC unroll 64
    for (int step = 0; step < 64; step++) {
        uint32_t sum = a + md5_sines[step];
        switch (step / 16) {
        case 0: sum += words[step] + (d ^ (b & (c ^ d))); break;
        case 1: sum += words[(5 * step + 1) % 16] + (c & ~d) + (b & d); break;
        case 2: sum += words[(3 * step + 5) % 16] + (b ^ (c ^ d)); break;
        default: sum += words[7 * step % 16] + (c ^ (b | ~d));
        }
        int shift = SHIFTS[step / 16][step % 4];
        a = d;
        d = c;
        c = b;
        b += sum << shift | sum >> (32 - shift);
    }
    state[0] += a;
    state[1] += b;
    state[2] += c;
    state[3] += d;
}

/* Append MD5's padding to the last `size` of `total` bytes, and return the new size. */
static size_t pad_for_md5(char *text, size_t size, uint64_t total) {
    uint64_t bits = 8 * total;
    size_t padded = (size + sizeof bits) / MD5_BLOCK * MD5_BLOCK + MD5_BLOCK;
    memset(text + size, 0, padded - size);
    text[size] = (char)0x80;
    memcpy(text + padded - sizeof bits, &bits, sizeof bits);
    return padded;
}

/* Return 1 for two `bytes`, of which the first has `size` bytes. Otherwise raise an exception. */
static int are_valid(PyObject *const *arguments, Py_ssize_t count, Py_ssize_t size) {
    if (count != 2 || !PyBytes_Check(arguments[0]) || !PyBytes_Check(arguments[1])) {
        PyErr_SetString(PyExc_TypeError, "the function needs two arguments of type bytes");
        return 0;
    }
    if (PyBytes_GET_SIZE(arguments[0]) != size) {
        PyErr_Format(PyExc_ValueError, "the first argument must have %zd bytes", size);
        return 0;
    }
    return 1;
}

static inline const Keys *keys_in(PyObject *bytes) {
    return (const Keys *)PyBytes_AS_STRING(bytes);
}

static PyObject *keys_of(PyObject *module, PyObject *const *arguments, Py_ssize_t count) {
    if (!are_valid(arguments, count, BLOCK)) return NULL;
    if (PyBytes_GET_SIZE(arguments[1]) != BLOCK)
        return PyErr_Format(PyExc_ValueError, "the initial vector must have %d bytes", BLOCK);
    Keys keys;
    memcpy(keys.initial_vector, PyBytes_AS_STRING(arguments[1]), BLOCK);
    expand_key(&keys, (const uint8_t *)PyBytes_AS_STRING(arguments[0]));
    return PyBytes_FromStringAndSize((const char *)&keys, sizeof keys);
}

static PyObject *encrypt_bytes(PyObject *module, PyObject *const *arguments, Py_ssize_t count) {
    if (!are_valid(arguments, count, sizeof(Keys))) return NULL;
    Encryption work = begin_encryption(keys_in(arguments[0]), arguments[1]);
    Py_ssize_t padded = work.left / BLOCK * BLOCK + BLOCK;
    PyObject *wire = PyBytes_FromStringAndSize(NULL, (padded + 2) / 3 * 4);
    if (wire == NULL) return NULL;
    for (char *text = PyBytes_AS_STRING(wire); work.left >= 0;) text += encrypt_piece(&work, text);
    return wire;
}

static PyObject *decrypt_text(PyObject *module, PyObject *const *arguments, Py_ssize_t count) {
    if (!are_valid(arguments, count, sizeof(Keys))) return NULL;
    const uint8_t *text = (const uint8_t *)PyBytes_AS_STRING(arguments[1]);
    Py_ssize_t letters = PyBytes_GET_SIZE(arguments[1]);
    if (!letters || letters % 4) Py_RETURN_NONE;
    Py_ssize_t size = letters / 4 * 3;
    if (text[letters - 1] == '=') size -= text[letters - 2] == '=' ? 2 : 1;
    if (size % BLOCK) Py_RETURN_NONE;

    uint8_t small[1024];
    uint8_t *bytes = (size_t)size <= sizeof small ? small : PyMem_Malloc((size_t)size);
    if (bytes == NULL) return PyErr_NoMemory();
    size = from_base64(bytes, size, text) ? decrypt_blocks(keys_in(arguments[0]), bytes, size) : -1;
    PyObject *plain =
        size < 0 ? Py_NewRef(Py_None) : PyBytes_FromStringAndSize((const char *)bytes, size);
    if (bytes != small) PyMem_Free(bytes);
    return plain;
}

static PyObject *msg_key(PyObject *module, PyObject *const *arguments, Py_ssize_t count) {
    if (!are_valid(arguments, count, sizeof(Keys))) return NULL;
    Encryption work = begin_encryption(keys_in(arguments[0]), arguments[1]);
    uint32_t state[4] = {0x67452301, 0xEFCDAB89, 0x98BADCFE, 0x10325476};
    char text[PIECE_TEXT + MD5_BLOCK];
    for (uint64_t total = 0; work.left >= 0;) {
        size_t size = encrypt_piece(&work, text);
        total += size;
        if (work.left < 0) size = pad_for_md5(text, size, total);
        for (size_t at = 0; at < size; at += MD5_BLOCK) md5_block(state, text + at);
    }
    const uint8_t *digest = (const uint8_t *)state;
    for (size_t at = 0; at < sizeof state; at++) {
        text[2 * at] = "0123456789abcdef"[digest[at] >> 4];
        text[2 * at + 1] = "0123456789abcdef"[digest[at] & 15];
    }
    return PyBytes_FromStringAndSize(text, 2 * sizeof state);
}

static PyMethodDef FUNCTIONS[] = {
    {"keys_of", (PyCFunction)(void (*)(void))keys_of, METH_FASTCALL, NULL},
    {"encrypt", (PyCFunction)(void (*)(void))encrypt_bytes, METH_FASTCALL, NULL},
    {"decrypt", (PyCFunction)(void (*)(void))decrypt_text, METH_FASTCALL, NULL},
    {"msg_key", (PyCFunction)(void (*)(void))msg_key, METH_FASTCALL, NULL},
    {NULL, NULL, 0, NULL},
};

static struct PyModuleDef MODULE = {
    PyModuleDef_HEAD_INIT,
    .m_name = "zmqim.wkproto.native_cipher",
    .m_size = -1,
    .m_methods = FUNCTIONS,
};

PyMODINIT_FUNC PyInit_native_cipher(void) {
    if (!__builtin_cpu_supports("aes")) {
        PyErr_SetString(PyExc_ImportError, "this processor has no AES instructions");
        return NULL;
    }
    memset(value_of_letter, NOT_BASE64, sizeof value_of_letter);
    for (uint8_t value = 0; value < 64; value++) value_of_letter[(int)ALPHABET[value]] = value;
    for (int step = 0; step < 64; step++)
        md5_sines[step] = (uint32_t)(fabs(sin(step + 1)) * 4294967296.0);
    return PyModule_Create(&MODULE);
}
