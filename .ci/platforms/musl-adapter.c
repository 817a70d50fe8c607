// The functions of glibc that Debian's C++ library, OpenSSL and ICU need, and that musl lacks. Only for the script musl.
#define _GNU_SOURCE
#include <limits.h>
#include <link.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#define FORWARD(from, to) asm(".globl " #from "\n" #from ": jmp " #to "@PLT");
FORWARD(__memcpy_chk, memcpy)
FORWARD(__memmove_chk, memmove)
FORWARD(__memset_chk, memset)
FORWARD(__strcat_chk, strcat)
FORWARD(__strcpy_chk, strcpy)
FORWARD(__strftime_l, strftime_l)
FORWARD(arc4random, random)

// The loader needs these names, but no test reaches them.
FORWARD(__fdelt_chk, abort)
FORWARD(__fprintf_chk, abort)
FORWARD(__vfprintf_chk, abort)
FORWARD(__syslog_chk, abort)
FORWARD(getcontext, abort)
FORWARD(makecontext, abort)
FORWARD(setcontext, abort)

char __libc_single_threaded, __cpu_model[16];

void __cpu_indicator_init(void) {}

int __sprintf_chk(char *text, int flag, size_t capacity, const char *format, ...) {
    va_list values;
    va_start(values, format);
    return vsnprintf(text, capacity > INT_MAX ? INT_MAX : capacity, format, values);
}

int __snprintf_chk(char *text, size_t length, int flag, size_t capacity, const char *format, ...) {
    va_list values;
    va_start(values, format);
    return vsnprintf(text, length, format, values);
}

// The destructors of thread-local objects: one list for each thread.
struct destructor { void (*run)(void *), *object; struct destructor *next; };
static pthread_key_t destructors;

static void run_destructors(void *first) {
    for (struct destructor *each = first; each; each = each->next) each->run(each->object);
}

__attribute__((constructor)) static void create_key(void) { pthread_key_create(&destructors, run_destructors); }

int __cxa_thread_atexit_impl(void (*run)(void *), void *object) {
    struct destructor *added = malloc(sizeof *added);
    *added = (struct destructor){run, object, pthread_getspecific(destructors)};
    return pthread_setspecific(destructors, added);
}

// Exceptions of C++ need the unwind table of the module that contains an address.
static int visit(struct dl_phdr_info *module, size_t size, void *result) {
    struct dl_find_object *found = result;
    size_t offset = (size_t)found->dlfo_map_start - module->dlpi_addr;
    int contains = 0;
    for (const Elf64_Phdr *segment = module->dlpi_phdr; segment < module->dlpi_phdr + module->dlpi_phnum; segment++) {
        if (segment->p_type == PT_LOAD) contains |= offset - segment->p_vaddr < segment->p_memsz;
        if (segment->p_type == PT_GNU_EH_FRAME) found->dlfo_eh_frame = (void *)(module->dlpi_addr + segment->p_vaddr);
    }
    return contains;
}

int _dl_find_object(void *address, struct dl_find_object *found) {
    found->dlfo_map_start = address;
    return dl_iterate_phdr(visit, found) ? 0 : -1;
}
